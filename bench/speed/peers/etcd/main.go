// One of three nodes of etcd's Raft library: etcd-raft ID SOCKET SOCKET WINDOW COUNT [FOLDER].
//
// The sockets are descriptors, connected to the other nodes in the order of their ids. Node 1 leads, and keeps WINDOW
// proposals outstanding. After a tenth of COUNT to warm up, it times COUNT commits, prints their rate and ends.
package main

import (
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"runtime"
	"strconv"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

const messageSize, entriesKept = 1 << 20, 8192

var value = make([]byte, 128)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](result T, err error) T {
	check(err)
	return result
}

type node struct {
	id, compacted                 uint64
	raft                          *raft.RawNode
	storage                       *raft.MemoryStorage
	disk                          *diskLog // nil: the log is in memory only
	out                           [4]chan *pb.Message
	leads                         bool
	window, count, proposed, done int
	began                         time.Time
}

// Fills the window with one message, so that each follower gets one append.
func (n *node) propose() {
	entries := make([]*pb.Entry, n.window-(n.proposed-n.done))
	for i := range entries {
		entries[i] = &pb.Entry{Data: value}
	}
	if n.proposed += len(entries); len(entries) > 0 {
		check(n.raft.Step(&pb.Message{Type: pb.MessageType_MsgProp.Enum(), From: &n.id, Entries: entries}))
	}
}

func (n *node) answer() {
	switch n.done++; n.done - n.count/10 {
	case 0:
		n.began = time.Now()
	case n.count:
		fmt.Println(float64(n.count) / time.Since(n.began).Seconds())
		os.Exit(0)
	}
}

// A leader keeps what a follower lacks, since this program sends no snapshots.
func (n *node) compact(index uint64) {
	if n.leads {
		n.raft.WithProgress(func(_ uint64, _ raft.ProgressType, p tracker.Progress) { index = min(index, p.Match) })
	}
	if index > n.compacted {
		check(n.storage.Compact(index))
		n.compacted = index
	}
}

func (n *node) post(messages []*pb.Message) {
	for _, m := range messages {
		n.out[m.GetTo()] <- m
	}
}

// As in etcd and in Quorate, a leader sends before it syncs, and a follower after.
func (n *node) handle(r raft.Ready) {
	if r.SoftState != nil {
		n.leads = r.RaftState == raft.StateLeader
	}
	if n.leads {
		n.post(r.Messages)
	}
	if n.disk != nil {
		if n.leads && r.MustSync {
			runtime.Gosched() // the senders would wait for this thread
		}
		n.disk.save(&r)
	}
	check(n.storage.Append(r.Entries))
	if !n.leads {
		n.post(r.Messages)
	}
	n.raft.Advance(r)
	for _, e := range r.CommittedEntries {
		if n.leads && len(e.Data) > 0 {
			n.answer()
		}
		if e.GetIndex()%entriesKept == 0 {
			n.compact(e.GetIndex())
		}
	}
	if n.leads {
		n.propose()
	}
}

func main() {
	number := func(i int) int { return must(strconv.Atoi(os.Args[i])) }
	n := node{id: uint64(number(1)), window: number(4), count: number(5), storage: raft.NewMemoryStorage(), compacted: 1}
	if len(os.Args) > 6 {
		n.disk = newLog(os.Args[6])
	}
	members := &pb.ConfState{Voters: []uint64{1, 2, 3}}
	check(n.storage.ApplySnapshot(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: new(uint64(1)), ConfState: members}}))
	n.raft = must(raft.NewRawNode(&raft.Config{ID: n.id, ElectionTick: 100, HeartbeatTick: 1, Storage: n.storage,
		MaxSizePerMsg: messageSize, MaxInflightMsgs: 512, Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}}))
	in, argument := make(chan *pb.Message, 4096), 2
	for _, peer := range members.Voters {
		if peer != n.id {
			c := must(net.FileConn(os.NewFile(uintptr(number(argument)), "peer")))
			n.out[peer] = make(chan *pb.Message, 4096)
			go send(c, n.out[peer])
			go receive(c, in)
			argument++
		}
	}
	if n.id == 1 {
		check(n.raft.Campaign())
	}
	for tick := time.Tick(100 * time.Millisecond); ; {
		for n.raft.HasReady() {
			n.handle(n.raft.Ready())
		}
		select {
		case m := <-in:
			check(n.raft.Step(m))
			for range len(in) { // all that has arrived is one batch
				check(n.raft.Step(<-in))
			}
		case <-tick:
			n.raft.Tick()
		}
	}
}
