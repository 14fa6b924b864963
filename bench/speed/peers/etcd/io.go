// The library has no transport and no log on disk. These are the least that do the work.
package main

import (
	"bufio"
	"encoding/binary"
	"net"
	"os"
	"syscall"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// A frame is a length and a message.
func appendFrame(to []byte, m proto.Message) []byte {
	at := len(to)
	to = must(proto.MarshalOptions{}.MarshalAppend(append(to, 0, 0, 0, 0), m))
	binary.LittleEndian.PutUint32(to[at:], uint32(len(to)-at-4))
	return to
}

// Sends all messages that wait with one write.
func send(c net.Conn, out chan *pb.Message) {
	var frames []byte
	for m := range out {
		frames = appendFrame(frames, m)
		if len(out) == 0 {
			c.Write(frames) // it fails only when the measurement has ended
			frames = frames[:0]
		}
	}
}

// The node ends with any of its connections.
func receive(c net.Conn, in chan *pb.Message) {
	r := bufio.NewReaderSize(c, 4*messageSize)
	for {
		head, err := r.Peek(4)
		if err != nil {
			os.Exit(0)
		}
		frame, err := r.Peek(4 + int(binary.LittleEndian.Uint32(head)))
		if err != nil {
			os.Exit(0)
		}
		m := &pb.Message{}
		check(proto.Unmarshal(frame[4:], m))
		must(r.Discard(len(frame)))
		in <- m
	}
}

const logSize = 16 << 20

// A file whose blocks are written in advance, as Quorate's are, so that a sync changes no metadata. When it is full, it
// is used again from its start.
type diskLog struct {
	file  *os.File
	at    int
	batch []byte
}

func newLog(folder string) *diskLog {
	file, block := must(os.CreateTemp(folder, "log")), make([]byte, 4096)
	for range logSize / len(block) {
		must(file.Write(block))
	}
	check(file.Sync())
	return &diskLog{file: file}
}

// One write and one sync for a batch. A new commit index alone waits for the next batch.
func (l *diskLog) save(r *raft.Ready) {
	for _, e := range r.Entries {
		l.batch = appendFrame(l.batch, e)
	}
	if r.HardState != nil {
		l.batch = appendFrame(l.batch, r.HardState)
	}
	if !r.MustSync {
		return
	}
	if l.at+len(l.batch) > logSize {
		l.at = 0
	}
	l.at += must(l.file.WriteAt(l.batch, int64(l.at)))
	l.batch = l.batch[:0]
	check(syscall.Fdatasync(int(l.file.Fd())))
}
