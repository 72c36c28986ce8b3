package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"sync/atomic"

	"dev.etcdj/testing/kit/link"
)

// relay stands between one client and a member, and does to their connection what clients and
// networks do.
type relay struct {
	*link.Relay
	taken, suspended atomic.Bool
	member           atomic.Pointer[net.Conn]
}

// relayTo takes one connection: what a client does after its end is of no interest.
func relayTo(target string) *relay {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	r := &relay{}
	r.Relay = link.Serve(listener, func() (link.Route, error) {
		listener.Close()
		if r.taken.Swap(true) {
			return link.Route{}, net.ErrClosed
		}
		member, err := net.Dial("tcp", target)
		must(err)
		r.member.Store(&member)
		return link.Route{Server: member, Up: link.Copy, Down: r.passFrames}, nil
	})
	return r
}

func (r *relay) passFrames(client, member net.Conn) {
	var late bytes.Buffer
	for in := bufio.NewReader(member); ; {
		frame, err := next(in)
		if r.suspended.Load() {
			late.Write(frame)
		} else if err == nil && !isPong(frame) {
			_, _ = client.Write(frame)
		}
		if err != nil {
			_, _ = client.Write(late.Bytes())
			return
		}
	}
}

func next(in io.Reader) ([]byte, error) {
	frame := make([]byte, headBytes)
	if _, err := io.ReadFull(in, frame); err != nil {
		return nil, err
	}
	length := binary.BigEndian.Uint32(frame) >> 8
	frame = append(frame, make([]byte, length)...)
	_, err := io.ReadFull(in, frame[headBytes:])
	return frame, err
}

// isPong tells answers to pings. The client has sent none itself, and Node's ends a connection that
// brings an answer to nothing.
func isPong(frame []byte) bool { return frame[3] == 6 && frame[4] == 1 }

// suspend has the client read nothing until the member has given up, as one that was stopped.
func (r *relay) suspend() { r.suspended.Store(true) }

// inject sends frames in the client's name. The client must be silent.
func (r *relay) inject(frames []byte) {
	// An error is what this is for.
	_, _ = (*r.member.Load()).Write(frames)
}

const headBytes = 9

func pings(count int) []byte { return frames(count, 6, 8) }

// unknownFrames are ignored by HTTP/2, but have to be read.
func unknownFrames(count int) []byte { return frames(count, 0xfa, 0) }

func frames(count int, kind byte, length int) []byte {
	frame := make([]byte, headBytes+length)
	binary.BigEndian.PutUint32(frame, uint32(length)<<8|uint32(kind))
	return bytes.Repeat(frame, count)
}
