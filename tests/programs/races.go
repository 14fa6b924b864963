// Probes of Go's scheduler, for Linux and for virtual time. Each prints what it has found.
package main

import (
	"fmt"
	"os"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// Goroutines read a file under a mutex, make a call, and write the file under the mutex.
func updates(rounds int) string {
	var lock sync.Mutex
	for range rounds {
		get := func() int {
			lock.Lock()
			defer lock.Unlock()
			text, _ := os.ReadFile("counter")
			count, _ := strconv.Atoi(string(text))
			return count
		}
		before := get()
		var all sync.WaitGroup
		for range 8 {
			all.Go(func() {
				count := get()
				os.Stat(".")
				lock.Lock()
				defer lock.Unlock()
				os.WriteFile("counter", []byte(strconv.Itoa(count+1)), 0o644)
			})
		}
		all.Wait()
		if get() != before+8 {
			return "lost"
		}
	}
	return "kept"
}

// The longest sleep of 50 ms, in seconds, while a locked thread hands out jobs that take all processors.
func timers(job func()) float64 {
	var longest atomic.Int64
	go func() {
		for {
			began := time.Now()
			time.Sleep(50 * time.Millisecond)
			longest.Store(max(longest.Load(), int64(time.Since(began))))
		}
	}()
	runtime.LockOSThread()
	for workers := 1; workers <= 3; workers++ {
		time.Sleep(137 * time.Millisecond)
		var all sync.WaitGroup
		for range workers {
			all.Go(job)
		}
		all.Wait()
	}
	time.Sleep(60 * time.Millisecond)
	return time.Duration(longest.Load()).Seconds()
}

func block() {
	left := syscall.Timespec{Nsec: 4e8}
	for syscall.Nanosleep(&left, &left) != nil {
	}
}

func compute() {
	for began := time.Now(); time.Since(began) < 400*time.Millisecond; {
	}
}

// The seconds that 200,000 values take through a channel.
func channel() float64 {
	began, values := time.Now(), make(chan int)
	go func() {
		for i := range 200000 {
			values <- i
		}
		close(values)
	}()
	for range values {
	}
	return time.Since(began).Seconds()
}

func main() {
	switch os.Args[1] {
	case "updates":
		rounds, _ := strconv.Atoi(os.Args[2])
		fmt.Println(updates(rounds))
	case "block":
		fmt.Println(timers(block))
	case "compute":
		fmt.Println(timers(compute))
	case "channel":
		fmt.Println(channel())
	}
}
