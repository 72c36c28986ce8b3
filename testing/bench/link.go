package main

import (
	"flag"
	"fmt"
	"time"

	"dev.etcdj/testing/kit/link"
)

// A site's hosts file resolves the names of its own members to nearAddress, where they listen, and those of the
// other site to farAddress, where proxies listen on the same ports. So only the traffic between sites is delayed.
const (
	nearAddress = "127.0.0.1"
	farAddress  = "127.0.2.1"
)

func startLink(port int, delay *link.Delay) (*link.Relay, error) {
	return delay.Relay(fmt.Sprint(farAddress, ":", port), fmt.Sprint(nearAddress, ":", port))
}

// linkCommand runs until it is killed, which loses what is under way.
func linkCommand(args []string) error {
	flags := flag.NewFlagSet("testing/bench/run link", flag.ExitOnError)
	roundTrip := flags.Duration("round-trip", 60*time.Millisecond, "between the sites")
	list := flags.String("ports", "", "forwards these `ports` of "+farAddress+" to "+nearAddress)
	flags.Parse(args)
	ports, err := numbers("ports", *list, 1, 65535)
	if err != nil {
		return err
	}
	var delay link.Delay
	delay.Set(*roundTrip)
	for _, port := range ports {
		if _, err := startLink(port, &delay); err != nil {
			return err
		}
	}
	select {}
}
