package porcupine

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"
)

// TestSpeed prints a line for each file among the arguments: whether the history is linearizable, and the seconds of the
// faster of two checks.
func TestSpeed(t *testing.T) {
	for _, file := range flag.Args() {
		model, read := kvModel, parseKvLog
		if strings.HasSuffix(file, ".log") {
			model, read = etcdModel, parseJepsenLog
		}
		events, least, ok := read(file), time.Hour, false
		for i := 0; i < 2; i++ {
			began := time.Now()
			ok = CheckEvents(model, events)
			if spent := time.Since(began); spent < least {
				least = spent
			}
		}
		fmt.Println(ok, least.Seconds())
	}
}
