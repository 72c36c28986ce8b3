package main

import (
	"fmt"
	"html"
	"math"
	"strings"
)

// comparison is one figure of each side. Its bars start at zero and share a scale.
type comparison struct {
	title, unit string
	bars        []bar
}

type bar struct {
	side  string
	value float64
}

// compareSides leaves out the sides for which the figure is not known.
func compareSides(title, unit string, sides []Side, figure func(side string) (float64, bool)) comparison {
	c := comparison{title: title, unit: unit}
	for _, side := range sides {
		if value, ok := figure(side.Name); ok && !math.IsInf(value, 0) {
			c.bars = append(c.bars, bar{side.Name, value})
		}
	}
	return c
}

// The layout, in pixels.
const (
	chartWidth = 720
	margin     = 16
	barsLeft   = 80
	barsWidth  = 530
	barHeight  = 16
	lineHeight = 20
)

// chart draws the comparisons below each other. It has its own background, so that it is legible on
// a dark page too.
func chart(heading []string, comparisons []comparison) string {
	var body strings.Builder
	text := func(x, y int, style, content string) {
		fmt.Fprintf(&body, "<text x=\"%d\" y=\"%d\"%s>%s</text>\n", x, y, style, html.EscapeString(content))
	}
	y := margin / 2
	for i, line := range heading {
		y += lineHeight
		style := ` fill="#57606a"`
		if i == 0 {
			style = ` font-size="16" font-weight="bold"`
		}
		text(margin, y, style, line)
	}
	for _, c := range comparisons {
		if len(c.bars) == 0 {
			continue
		}
		y += lineHeight + margin*3/4
		text(margin, y, ` font-weight="bold"`, c.title)
		longest := 0.0
		for _, b := range c.bars {
			longest = max(longest, b.value)
		}
		for _, b := range c.bars {
			y += lineHeight
			width, colour := max(1, int(barsWidth*per(b.value, longest))), "#8c959f"
			if b.side == us {
				colour = "#0969da"
			}
			text(barsLeft-8, y, ` text-anchor="end"`, b.side)
			fmt.Fprintf(&body, "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/>\n", barsLeft, y-barHeight+3, width, barHeight, colour)
			text(barsLeft+width+6, y, "", figure(b.value)+" "+c.unit)
		}
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%[1]d" height="%[2]d" viewBox="0 0 %[1]d %[2]d" role="img" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#1f2328">
<title>%[3]s</title>
<rect width="%[1]d" height="%[2]d" rx="6" fill="#ffffff"/>
%[4]s</svg>
`, chartWidth, y+margin, html.EscapeString(heading[0]), body.String())
}
