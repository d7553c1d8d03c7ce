// As much of HTTP/2, gRPC and Protocol Buffers as a Nacos client needs. A gRPC library would cost more than the server.
package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"
)

const (
	frameData, frameHeaders, frameReset, frameSettings, frameGoAway, frameWindow = 0, 1, 3, 4, 7, 8

	flagEndStream, flagAck, flagEndHeaders = 1, 1, 4

	window = 1 << 20
)

func frame(kind, flags byte, stream uint32, payload []byte) []byte {
	size := len(payload)
	head := binary.BigEndian.AppendUint32([]byte{byte(size >> 16), byte(size >> 8), byte(size), kind, flags}, stream)
	return append(head, payload...)
}

func field(number byte, content string) string {
	return string(binary.AppendUvarint([]byte{number<<3 | 2}, uint64(len(content)))) + content
}

// The frames that begin a call and send its first message.
func (c *client) encodeCall(stream uint32, path, kind, body string, flags byte) []byte {
	var headers []byte
	for _, header := range [][2]string{{":method", "POST"}, {":scheme", "https"}, {":path", path},
		{":authority", *grpcTarget}, {"content-type", "application/grpc"}, {"te", "trailers"}} {
		headers = fmt.Appendf(headers, "\x00%c%s%c%s", len(header[0]), header[0], len(header[1]), header[1])
	}
	metadata := field(3, kind) + field(7, field(1, "accessToken")+field(2, c.token))
	payload := field(2, metadata) + field(3, field(2, body))
	message := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(payload))), payload...)
	return append(frame(frameHeaders, flagEndHeaders, stream, headers), frame(frameData, flags, stream, message)...)
}

// Sends `prefix` and a unary call, and waits for its successful response.
func (c *client) unaryCall(prefix []byte, stream uint32, kind, body string) error {
	c.connection.SetDeadline(time.Now().Add(attemptTimeout))
	c.connection.Write(append(prefix, c.encodeCall(stream, "/Request/request", kind, body, flagEndStream)...))
	succeeded := false
	for {
		var head [9]byte
		if _, err := io.ReadFull(c.reader, head[:]); err != nil {
			return err
		}
		payload := make([]byte, binary.BigEndian.Uint32(head[:])>>8)
		if _, err := io.ReadFull(c.reader, payload); err != nil {
			return err
		}
		frameKind, flags, isOurs := head[3], head[4], binary.BigEndian.Uint32(head[5:]) == stream
		switch {
		case frameKind == frameSettings && flags&flagAck == 0:
			c.connection.Write(frame(frameSettings, flagAck, 0, nil))
		case frameKind == frameGoAway || frameKind == frameReset:
			return errors.New("reset")
		case isOurs && frameKind == frameData:
			succeeded = succeeded || bytes.Contains(payload, []byte(`"resultCode":200`))
		case isOurs && frameKind == frameHeaders && flags&flagEndStream != 0:
			if !succeeded {
				return errors.New(kind + " failed")
			}
			return nil
		}
	}
}

func (c *client) fetchOverGRPC() error {
	if err := c.logIn(); err != nil {
		return err
	}
	c.close()
	if err := c.connect(*grpcTarget, "h2"); err != nil {
		return err
	}
	size := binary.BigEndian.AppendUint32(nil, window)
	preface := append([]byte("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), frame(frameSettings, 0, 0, append([]byte{0, 4}, size...))...)
	err := c.unaryCall(append(preface, frame(frameWindow, 0, 0, size)...), 1, "ServerCheckRequest", "{}")
	setup := c.encodeCall(3, "/BiRequestStream/requestBiStream", "ConnectionSetupRequest", `{"clientVersion":"reconnect_load"}`, 0)
	for i := 0; err == nil && i < len(nacosConfigs); i++ {
		query := fmt.Sprintf(`{"tenant":"prod","group":"shop","dataId":%q}`, nacosConfigs[i])
		err = c.unaryCall(setup, uint32(5+2*i), "ConfigQueryRequest", query)
		setup = nil
	}
	if err != nil {
		c.close()
	}
	return err
}
