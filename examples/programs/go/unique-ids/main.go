// Ids that are unique without any message between nodes: the node's name, and a count.
package main

import (
	"fmt"

	"programs/node"
)

func main() {
	var n node.Node
	count := 0
	n.Run(func(node.Request) node.Fields {
		count++
		return node.Fields{"id": fmt.Sprintf("%s-%d", n.Name, count)}
	})
}
