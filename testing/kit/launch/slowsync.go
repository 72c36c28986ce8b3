package launch

import (
	"fmt"
	"runtime"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A slow disk is played by a seccomp filter that hands each sync to this process, which lets it continue
// later: see seccomp_unotify(2). Unlike LD_PRELOAD, that reaches a Go program. Unlike strace, it stops
// no other system call and no signal.

// seccompNotification and seccompResponse are the kernel's seccomp_notif and seccomp_notif_resp.
type (
	seccompNotification struct {
		id uint64
		_  [72]byte
	}
	seccompResponse struct {
		id    uint64
		_     [12]byte
		flags uint32
	}
)

// startWithSyncDelay calls start, and delays each fsync and fdatasync of the new process.
func startWithSyncDelay(delay time.Duration, start func() (*Process, error)) (process *Process, err error) {
	if delay == 0 {
		return start()
	}
	started := make(chan struct{})
	go func() {
		// The process inherits this thread's filter. The thread stays locked, so it runs no other goroutine.
		runtime.LockOSThread()
		var listener uintptr
		if listener, err = interceptSyncs(); err == nil {
			go continueSyncs(listener, delay)
			process, err = start()
		}
		child := process
		close(started)
		if child != nil {
			child.Wait() // The exit of this thread would kill the process.
		}
	}()
	<-started
	return process, err
}

func interceptSyncs() (listener uintptr, err error) {
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FSYNC, Jt: 2},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return 0, err
	}
	// Without the second flag, each signal would restart the delay.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	listener, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return 0, fmt.Errorf("cannot delay syncs, which needs seccomp and Linux 5.19: %w", errno)
	}
	return listener, nil
}

// continueSyncs returns when no thread has the filter any more.
func continueSyncs(listener uintptr, delay time.Duration) {
	defer unix.Close(int(listener))
	var waiting sync.WaitGroup
	defer waiting.Wait()
	for poll := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}; poll[0].Revents&unix.POLLHUP == 0; {
		if _, err := unix.Poll(poll, -1); err != nil || poll[0].Revents&unix.POLLIN == 0 {
			continue
		}
		// Both ioctls fail if the caller was interrupted or killed, and it then needs no response.
		var call seccompNotification
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&call))); errno != 0 {
			continue
		}
		waiting.Go(func() {
			time.Sleep(delay)
			response := seccompResponse{id: call.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
			for errno := unix.EINTR; errno == unix.EINTR; {
				_, _, errno = unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&response)))
			}
		})
	}
}
