package program

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"testing/fstest"

	"luavs/internal/testkit/checktest"
)

func TestOnlyTheBitsOfTheUsersClassMakeAFileExecutable(t *testing.T) {
	const owner, group, stranger = 10, 20, 30
	tests := []struct {
		name string
		user *syscall.Credential
		bits fs.FileMode
	}{
		{"no user", nil, 0o111},
		{"root", &syscall.Credential{}, 0o111},
		{"the owner", &syscall.Credential{Uid: owner, Gid: group}, 0o100},
		{"the group", &syscall.Credential{Uid: stranger, Gid: group}, 0o010},
		{"a further group", &syscall.Credential{Uid: stranger, Groups: []uint32{group}}, 0o010},
		{"a stranger", &syscall.Credential{Uid: stranger}, 0o001},
	}
	for _, mode := range []fs.FileMode{0o666, 0o100, 0o010, 0o001} {
		files := fstest.MapFS{"check": {Mode: mode, Sys: &syscall.Stat_t{Uid: owner, Gid: group}}}
		info, err := files.Stat("check")
		if err != nil {
			t.Fatal(err)
		}
		for _, tt := range tests {
			want := mode&tt.bits != 0
			if got := isExecutable(info, tt.user); got != want {
				t.Errorf("%v for %s: got %v, want %v", mode, tt.name, got, want)
			}
		}
	}
}

func TestWhichErrorsMeanThatAProgramIsAbsent(t *testing.T) {
	tests := map[error]bool{syscall.ENOENT: true, syscall.ENOTDIR: true, syscall.EACCES: true, syscall.ENOMEM: false}
	for err, want := range tests {
		if got := IsAbsent(err); got != want {
			t.Errorf("%v: got %v, want %v", err, got, want)
		}
	}
}

func TestAProgramCannotStartWithoutItsInterpreterOrDirectory(t *testing.T) {
	dir := t.TempDir()
	tests := []struct {
		text, dir string
		want      bool
	}{
		{"#! /bin/sh -e\n", dir, true},
		{"#!/bin/sh\r\n", "", false},
		{"#!" + dir + "/python\n", "", false},
		{"#!/bin/sh\n", dir + "/missing", false},
	}
	path := filepath.Join(dir, "check")
	for _, tt := range tests {
		if err := os.WriteFile(path, []byte(tt.text), 0o755); err != nil {
			t.Fatal(err)
		}

		err := Command{Args: []string{path}, Dir: tt.dir}.CannotStart()

		// An optional check is left out only if the program itself is absent.
		if canStart := err == nil; canStart != tt.want || IsAbsent(err) {
			t.Errorf("%q in %q: got %v, want it to be present, and to start: %v", tt.text, tt.dir, err, tt.want)
		}
	}
}

func TestTheFirstLineOfAScriptNamesItsInterpreters(t *testing.T) {
	tests := []struct {
		text        string
		want        []string
		wantLacking bool
	}{
		{"", nil, false},
		{"\x7fELF\x00", nil, false},
		{"exit 0", nil, true},
		{"#!/bin/busybox sh", []string{"/bin/busybox"}, false},
		{"#!/usr/bin/env -S sh", []string{"/usr/bin/env", "/bin/sh"}, false},
	}
	path := filepath.Join(t.TempDir(), "check")
	for _, tt := range tests {
		checktest.Write(t, path, []byte(tt.text))

		got := Command{}.interpreters(path, []string{"PATH=/bin"})

		if lacks := lacksInterpreter(path); !slices.Equal(got, tt.want) || lacks != tt.wantLacking {
			t.Errorf("%q: got %q, lacking = %v, want %q, %v", tt.text, got, lacks, tt.want, tt.wantLacking)
		}
	}
}
