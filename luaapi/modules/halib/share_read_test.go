package halib

import (
	"strings"
	"testing"

	"luavs/internal/testkit/fieldtest"
)

const (
	plainEtcd  = `etcd = "http://10.0.0.5", `
	tlsEtcd    = `etcd = "https://10.0.0.5/", `
	secureEtcd = tlsEtcd + `user = "me", password = "s3cret", `
)

func TestWhichClustersAreValid(t *testing.T) {
	fieldtest.WantMistakes(t, ReadShare, map[string]string{
		``: "1 to 9 members",
		`etcd = "https://10.0.0.5/v3", insecure = true`: "want only",
		`peers = { "127.0.0.1", "169.254.0.2" }`:        "secret_file",
		secureEtcd + `down_if = 3`:                      "",
		secureEtcd + `down_if = 4`:                      "more than observers",
		secureEtcd + `lease = "1h"`:                     "",
		secureEtcd + `lease = "61m"`:                    "an hour at most",
		secureEtcd + `lease = "3500ms"`:                 "whole seconds",
		secureEtcd + `prefix = "/"`:                     "no other program",
	})
}

func TestAnUnprotectedEtcdMustBeAcceptedExplicitly(t *testing.T) {
	fieldtest.WantMistakes(t, ReadShare, map[string]string{
		plainEtcd:                       "want https://:",
		plainEtcd + `insecure = true`:   "",
		tlsEtcd:                         "want user and password",
		tlsEtcd + `password = "s3cret"`: "needs a user",
		secureEtcd + `verify = false`:   "want roots",
		secureEtcd + `verify = false, insecure = true`: "",
	})
}

func TestFlagsGetTheTypesOfTheirFields(t *testing.T) {
	spec, err := ReadShareFlags(strings.Fields("etcd=https://10.0.0.5 insecure=true verify=false observers=5 user=1000"))
	if err != nil {
		t.Fatal(err)
	}
	if !spec.TLS.InsecureSkipVerify || spec.DownIf != 3 || spec.User != "1000" {
		t.Errorf("got %+v, want no verification, a majority of 3 and the user 1000", spec)
	}
}
