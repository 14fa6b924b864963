// WHICH chooses the assertion that fails, and GOT is the wrong value.
package assertions

import (
	"os"
	"testing"
)

func TestNumbers(t *testing.T) {
	t.Run("counts", func(t *testing.T) {
		t.Log("asking")
		switch got := os.Getenv("GOT"); os.Getenv("WHICH") {
		case "first":
			t.Fatalf("got %s, want 77", got)
		case "second":
			t.Errorf("got %s, want 77", got)
		case "panic":
			panic("got " + got + ", want 77")
		}
	})
	t.Run("later", func(t *testing.T) { t.Log("all is well") })
}
