package main

import (
	"bufio"
	"io"
	"net"
	"time"
)

// serveSMTP accepts every command of every client, and returns only if it cannot accept connections. A real mail server
// would need more CPU time than the checks that are measured.
func serveSMTP(addr string) error {
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go answerSMTP(conn)
	}
}

// answerSMTP ignores failed writes, because the next read fails too.
func answerSMTP(conn net.Conn) {
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(timeout))
	io.WriteString(conn, "220 farm.test ESMTP\r\n")
	commands := bufio.NewScanner(conn)
	for commands.Scan() {
		if commands.Text() == "QUIT" {
			io.WriteString(conn, "221 Bye\r\n")
			return
		}
		io.WriteString(conn, "250-farm.test\r\n250-PIPELINING\r\n250-SIZE 10240000\r\n250 8BITMIME\r\n")
	}
}
