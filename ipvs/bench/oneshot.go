package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// fourCalls and oneRound do the same: a service and a destination are added, and both are deleted again.
var fourCalls = [][]string{
	{"-A", "-t", "10.0.0.1:80", "-s", "wrr"},
	{"-a", "-t", "10.0.0.1:80", "-r", "11.0.0.1:8080", "-m", "-w", "3"},
	{"-d", "-t", "10.0.0.1:80", "-r", "11.0.0.1:8080"},
	{"-D", "-t", "10.0.0.1:80"},
}

const oneRound = `
local web = ipvs.service { addr = "10.0.0.1:80", scheduler = "wrr" }
web:add()
local d = ipvs.dest { addr = "11.0.0.1:8080", weight = 3 }
web:add_dest(d)
web:del_dest(d)
web:delete()
`

// manyRounds is how often the long script does it.
const manyRounds = 1000

// oneShot times whole processes: `luavs exec` of a script beside runs of ipvsadm. They take turns, and what
// counts is the ratio of each pair: a busy machine slows both. The first pair is not counted, because it reads
// the files.
func oneShot(luavs string, pairs int) error {
	dir, err := os.MkdirTemp("", "oneshot")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	once, often := filepath.Join(dir, "once.lua"), filepath.Join(dir, "often.lua")
	for file, text := range map[string]string{once: oneRound, often: fmt.Sprintf("for _ = 1, %d do %s end", manyRounds, oneRound)} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			return err
		}
	}
	fmt.Println("a service and a destination added and deleted, whole processes: luavs exec beside four calls of ipvsadm")
	ratio, err := besideIPVSAdm(pairs, luavs, once, callFourTimes)
	if err != nil {
		return err
	}
	fmt.Printf("  %-24s %.2f of the time\n", "once", ratio)
	ratio, err = besideIPVSAdm(pairs/4+1, luavs, often, callFourTimes)
	if err != nil {
		return err
	}
	fmt.Printf("  %-24s 1/%.0f of the time\n", fmt.Sprintf("%d times in one script", manyRounds), manyRounds/ratio)
	return manyDestinations(pairs/4+1, luavs, filepath.Join(dir, "many.lua"))
}

func manyDestinations(pairs int, luavs, script string) error {
	err := os.WriteFile(script, []byte(`local web = ipvs.service { addr = "10.0.0.1:80", scheduler = "rr" }
		web:add()
		ipvs.batch(function() for port = 1, 2000 do web:add_dest(ipvs.dest { addr = "11.0.0.1:" .. port }) end end)
		web:delete()`), 0o600)
	if err != nil {
		return err
	}
	rules := "-A -t 10.0.0.1:80 -s rr\n"
	for port := range 2000 {
		rules += fmt.Sprintf("-a -t 10.0.0.1:80 -r 11.0.0.1:%d -m\n", port+1)
	}
	ratio, err := besideIPVSAdm(pairs, luavs, script, func() error { return ipvsadm{}.restore(rules + "-D -t 10.0.0.1:80\n") })
	if err == nil {
		fmt.Printf("2,000 destinations, whole processes: luavs exec is %.1f times as fast as ipvsadm -R\n", 1/ratio)
	}
	return err
}

func callFourTimes() error {
	for _, args := range fourCalls {
		if err := start("ipvsadm", args...); err != nil {
			return err
		}
	}
	return nil
}

// besideIPVSAdm returns the median of how many times longer a script takes than ipvsadm.
func besideIPVSAdm(pairs int, luavs, script string, peer func() error) (float64, error) {
	var ratios []float64
	for pair := range pairs + 1 {
		ours, err := timed(func() error { return start(luavs, "exec", script) })
		if err != nil {
			return 0, err
		}
		theirs, err := timed(peer)
		if err != nil {
			return 0, err
		}
		if pair > 0 {
			ratios = append(ratios, float64(ours)/float64(theirs))
		}
	}
	return median(ratios), nil
}

func start(name string, args ...string) error {
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %v: %w: %s", name, args, err, out)
	}
	return nil
}
