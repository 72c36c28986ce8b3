package ordinary

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http2"
)

// tap shows the bytes that a client reads to a parser, before the client gets them.
type tap struct {
	net.Conn
	parser *io.PipeWriter
}

// tapped reports how responses are cut into DATA frames, chunks or WebSocket frames on this connection.
func tapped(conn net.Conn, over transport, report func(trait, example string)) net.Conn {
	in, out := io.Pipe()
	go func() {
		parse := parseHTTP1
		if over.isHTTP2() {
			parse = parseHTTP2
		}
		// If the parser cannot follow, the client's read fails with its error.
		in.CloseWithError(parse(bufio.NewReader(in), over, report))
	}()
	return &tap{conn, out}
}

func (t *tap) Read(buffer []byte) (int, error) {
	n, err := t.Conn.Read(buffer)
	if err != nil {
		defer t.parser.Close()
	}
	// The empty write returns when the parser has used the first one and asks for more.
	for _, data := range [][]byte{buffer[:n], nil} {
		if _, failure := t.parser.Write(data); failure != nil && err == nil {
			return 0, fmt.Errorf("the tap: %w", failure)
		}
	}
	return n, err
}

func parseHTTP2(in *bufio.Reader, over transport, report func(trait, example string)) error {
	frames := http2.NewFramer(nil, in)
	bodies := map[uint32]*body{}
	for {
		frame, err := frames.ReadFrame()
		if err != nil {
			return err
		}
		data, ok := frame.(*http2.DataFrame)
		if !ok {
			continue
		}
		b := bodies[data.StreamID]
		if b == nil {
			b = &body{unit: "DATA frame", report: report, scan: scanLine}
			if over.isGRPC() {
				b.scan = new(grpcScanner).scan
			}
			bodies[data.StreamID] = b
		}
		if len(data.Data()) > 0 || !data.StreamEnded() {
			b.take(data.Data())
		}
		if data.StreamEnded() {
			b.endResponse()
			delete(bodies, data.StreamID)
		}
	}
}

func parseHTTP1(in *bufio.Reader, _ transport, report func(trait, example string)) error {
	for {
		response, err := http.ReadResponse(in, nil)
		switch {
		case err != nil:
		case response.StatusCode == http.StatusSwitchingProtocols:
			err = parseWebSocket(in, &body{unit: "frame", report: report, scan: scanLine})
		case slices.Contains(response.TransferEncoding, "chunked"):
			err = parseChunks(in, &body{unit: "chunk", report: report, scan: scanLine})
		default:
			_, err = io.Copy(io.Discard, response.Body)
		}
		if err != nil {
			return err
		}
	}
}

// parseChunks reads a chunked body without trailers. Go's own reader hides the boundaries.
func parseChunks(in *bufio.Reader, b *body) error {
	for {
		line, err := in.ReadString('\n')
		if err != nil {
			return err
		}
		size, err := strconv.ParseUint(strings.TrimSpace(line), 16, 31)
		if err != nil {
			return err
		}
		chunk := make([]byte, int(size)+len("\r\n"))
		if _, err := io.ReadFull(in, chunk); err != nil {
			return err
		}
		if size == 0 {
			b.endResponse()
			return nil
		}
		b.take(chunk[:size])
	}
}

// parseWebSocket reads a server's frames, which have no mask (RFC 6455, section 5.2).
func parseWebSocket(in *bufio.Reader, b *body) error {
	const final, control = 0x80, 0x08
	for {
		var head [2]byte
		if _, err := io.ReadFull(in, head[:]); err != nil {
			return err
		}
		length := [8]byte{7: head[1]}
		if extended := map[byte]int{126: 2, 127: 8}[head[1]]; extended > 0 {
			if _, err := io.ReadFull(in, length[8-extended:]); err != nil {
				return err
			}
		}
		var payload bytes.Buffer
		if _, err := io.CopyN(&payload, in, int64(binary.BigEndian.Uint64(length[:]))); err != nil {
			return err
		}
		if head[0]&control == 0 {
			b.take(payload.Bytes())
			if head[0]&final != 0 {
				b.endResponse()
			}
		}
	}
}

// body follows the responses of one call through the units of its transport.
type body struct {
	unit   string
	report func(trait, example string)
	// scan returns how many of the bytes belong to the current response, how many of those are more than
	// a delimiter, and whether the response ends with them.
	scan func(data []byte) (consumed, content int, ends bool)

	units, bytes int // of the current response
}

func (b *body) take(unit []byte) {
	responses, size := 0, len(unit)
	for len(unit) > 0 {
		consumed, content, ends := b.scan(unit)
		unit = unit[consumed:]
		if content > 0 {
			responses++
			b.units++
			b.bytes += content
		}
		if ends {
			b.endResponse()
		}
	}
	switch {
	case responses > 1:
		b.report("several responses share a "+b.unit, fmt.Sprintf("%d in %d bytes", responses, size))
	case responses == 0:
		b.report("a "+b.unit+" has no part of a response", fmt.Sprint(size, " bytes"))
	}
}

// endResponse tells three sizes apart: etcd cuts at Go's buffer of 4 KiB with TLS, and at the largest DATA frame without.
func (b *body) endResponse() {
	if b.units > 1 {
		size := "more than 16 KiB"
		if b.bytes <= 4<<10 {
			size = "up to 4 KiB"
		} else if b.bytes <= 16<<10 {
			size = "4 to 16 KiB"
		}
		b.report(fmt.Sprintf("a response of %s spans several %ss", size, b.unit), fmt.Sprintf("%d bytes in %d", b.bytes, b.units))
	}
	b.units, b.bytes = 0, 0
}

func scanLine(data []byte) (consumed, content int, ends bool) {
	if end := bytes.IndexByte(data, '\n'); end >= 0 {
		return end + 1, end, true
	}
	return len(data), len(data), false
}

// grpcScanner finds the ends of messages, each of which begins with a flag and its length.
type grpcScanner struct {
	prefix []byte
	left   int
}

func (s *grpcScanner) scan(data []byte) (consumed, content int, ends bool) {
	const prefixBytes = 5
	if missing := prefixBytes - len(s.prefix); missing > 0 {
		consumed = min(missing, len(data))
		if s.prefix = append(s.prefix, data[:consumed]...); consumed < missing {
			return consumed, consumed, false
		}
		s.left = int(binary.BigEndian.Uint32(s.prefix[1:]))
	}
	taken := min(s.left, len(data)-consumed)
	if s.left -= taken; s.left == 0 {
		s.prefix = s.prefix[:0]
	}
	return consumed + taken, consumed + taken, s.left == 0
}
