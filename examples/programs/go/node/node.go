// Package node is what the Go programs share: a node that answers requests, and calls other nodes.
package node

import (
	"encoding/json"
	"log"
	"maps"
	"os"
	"sync"
	"time"
)

// Fields are the fields of a message's body that a program sends.
type Fields map[string]any

// Request has every field that the programs read.
type Request struct {
	Sender    string   `json:"-"`
	Type      string   `json:"type"`
	ID        int      `json:"msg_id"`
	InReplyTo int      `json:"in_reply_to"`
	NodeID    string   `json:"node_id"`
	NodeIDs   []string `json:"node_ids"`
	Message   int      `json:"message"`
	Messages  []int    `json:"messages"`
}

// Node runs one handler or callback at a time, so they need no locks.
type Node struct {
	Name  string
	Names []string

	lock   sync.Mutex
	lastID int
	calls  map[int]func()
}

func (n *Node) send(to string, body Fields) {
	if err := json.NewEncoder(os.Stdout).Encode(Fields{"src": n.Name, "dest": to, "body": body}); err != nil {
		log.Fatal(err)
	}
}

// After calls f later.
func (n *Node) After(delay time.Duration, f func()) *time.Timer {
	return time.AfterFunc(delay, func() {
		n.lock.Lock()
		defer n.lock.Unlock()
		f()
	})
}

// Call sends a request once, and calls failed if no reply comes within a second.
func (n *Node) Call(to string, body Fields, failed func()) {
	n.lastID++
	id := n.lastID
	body["msg_id"] = id
	n.send(to, body)
	timer := n.After(time.Second, func() {
		delete(n.calls, id)
		failed()
	})
	n.calls[id] = func() { timer.Stop() }
}

// Run passes each request to handle, which returns the fields of its reply. It ends with the input.
func (n *Node) Run(handle func(Request) Fields) {
	n.calls = map[int]func(){}
	for input := json.NewDecoder(os.Stdin); ; {
		var message struct {
			Src  string
			Body Request
		}
		if input.Decode(&message) != nil {
			return
		}
		message.Body.Sender = message.Src
		n.receive(message.Body, handle)
	}
}

func (n *Node) receive(request Request, handle func(Request) Fields) {
	n.lock.Lock()
	defer n.lock.Unlock()
	if request.InReplyTo != 0 {
		if answered, ok := n.calls[request.InReplyTo]; ok {
			delete(n.calls, request.InReplyTo)
			answered()
		}
		return
	}
	reply := Fields{"type": request.Type + "_ok", "in_reply_to": request.ID}
	if request.Type == "init" {
		n.Name, n.Names = request.NodeID, request.NodeIDs
	} else {
		maps.Copy(reply, handle(request))
	}
	n.send(request.Sender, reply)
}
