package sourcelib

import (
	"net/url"
	"time"

	"luavs/checks/tlsclient"
	"luavs/engine/model"
	"luavs/engine/pool/discovery"
	"luavs/internal/secret"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/settings"
)

const httpUsage = `source.http { url = "http://127.0.0.1:8500/servers" }`

func readHTTP(_ *callback.Env, f *args.Fields, s *spec) {
	s.readTiming(f, 30*time.Second, 5*time.Second)
	auth := settings.ReadAuth(f)
	o := discovery.HTTPOptions{
		URL: f.String("url", ""), Headers: f.StringMap("headers"), Proxy: settings.ReadProxy(f),
		User: auth.User, Password: auth.Password, PasswordFile: auth.PasswordFile, Bearer: auth.Bearer, BearerFile: auth.BearerFile,
		TLS: settings.ReadTrust(f), Insecure: f.Bool("insecure", false),
		Selection: readSelection(f), Names: readNames(f),
	}
	settings.NoteSettings(f, tlsclient.Mistakes(o.TLS))
	if err := settings.CheckURL(o.URL, "http://127.0.0.1:8500/servers", "http", "https"); err != nil {
		f.Mistake("url", "%v", err)
	} else if u, _ := url.Parse(o.URL); u.User != nil {
		f.Mistake("url", `has a password, which the status would show: write auth = { user = "...", password = "..." }`)
	}
	s.discovery.ID = secret.Source("http "+o.URL) + o.Selection.String()
	s.discovery.Lenient = true
	s.newSource = func() model.Source { return discovery.NewHTTP(o) }
}
