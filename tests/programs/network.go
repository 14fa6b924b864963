// What Go's servers do at their start: listen on all addresses, with TCP and UDP.
package main

import (
	"fmt"
	"net"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	door, box := must(net.Listen("tcp", ":9")), must(net.ListenPacket("udp", ":9"))
	must(net.Dial("tcp", "n0:9"))
	must(door.Accept())
	go must(net.Dial("udp", "n0:9")).Write([]byte("hello"))
	data := make([]byte, 9)
	size, sender, _ := box.ReadFrom(data)
	fmt.Println(string(data[:size]), sender.(*net.UDPAddr).IP)
}
