// Broadcast with few messages. It ignores the offered topology: every value passes through the first node, so it takes
// at most two hops. A node collects values for a moment, and sends them together until they are acknowledged.
package main

import (
	"time"

	"programs/node"
)

const collect = 100 * time.Millisecond

type server struct {
	node.Node
	known  map[int]bool
	values []int
	unsent map[string][]int
}

func (s *server) neighbours() []string {
	if s.Name == s.Names[0] {
		return s.Names[1:]
	}
	return s.Names[:1]
}

func (s *server) learn(sender string, value int) {
	if s.known[value] {
		return
	}
	s.known[value] = true
	s.values = append(s.values, value)
	for _, neighbour := range s.neighbours() {
		if neighbour != sender {
			s.queue(neighbour, value)
		}
	}
}

func (s *server) queue(neighbour string, values ...int) {
	if len(s.unsent[neighbour]) == 0 {
		s.After(collect, func() { s.flush(neighbour) })
	}
	s.unsent[neighbour] = append(s.unsent[neighbour], values...)
}

func (s *server) flush(neighbour string) {
	values := s.unsent[neighbour]
	delete(s.unsent, neighbour)
	s.Call(neighbour, node.Fields{"type": "gossip", "messages": values}, func() { s.queue(neighbour, values...) })
}

func (s *server) handle(request node.Request) node.Fields {
	switch request.Type {
	case "broadcast":
		s.learn(request.Sender, request.Message)
	case "gossip":
		for _, value := range request.Messages {
			s.learn(request.Sender, value)
		}
	case "read":
		return node.Fields{"messages": s.values}
	}
	return nil
}

func main() {
	s := server{known: map[int]bool{}, values: []int{}, unsent: map[string][]int{}}
	s.Run(s.handle)
}
