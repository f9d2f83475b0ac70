package sourcelib

import (
	"context"
	"errors"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/pool/discovery"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/halib"
)

const etcdUsage = `source.etcd { etcd = { "https://10.0.0.5:2379" }, prefix = "/services/web/" }`

func readEtcd(env *callback.Env, f *args.Fields, s *spec) {
	s.discovery.Every = time.Minute // it is not polled, but every source has an interval
	s.discovery.Timeout = f.Duration("timeout", 10*time.Second, time.Millisecond)
	s.discovery.Lenient = true
	e := &discovery.Etcd{Connection: halib.ReadConnection(f, ""), Timeout: s.discovery.Timeout, Names: readNames(f)}
	if e.Connection.Prefix == "/" {
		f.Mistake("prefix", `want one that has a key for each server, such as "/services/web/"`)
	}
	if decode := f.Func("decode"); decode != nil {
		env.VM.Hold(decode, decode)
		e.Decode = etcdDecoder(env, decode)
	}
	s.discovery.ID = "etcd " + e.Connection.Prefix + " @" + strings.Join(e.Connection.Endpoints, ",")
	s.newSource = func() model.Source { return e }
}

// etcdDecoder returns a decoder that calls a function of the policy. The function returns an entry, nil, or nil
// and a reason.
func etcdDecoder(env *callback.Env, decode *lua.LFunction) discovery.Decoder {
	return func(ctx context.Context, key string, value []byte) (entry *discovery.Entry, err error) {
		err = env.VM.Do(ctx, func(L *lua.LState) error {
			results, err := vm.Call(L, decode, lua.LString(key), lua.LString(value))
			results = append(results, lua.LNil, lua.LNil)
			switch {
			case err != nil:
				return err
			case lua.LVAsBool(results[0]):
				e, err := readEntry(results[0])
				entry = &e
				return err
			case lua.LVCanConvToString(results[1]):
				return errors.New(results[1].String())
			}
			return nil
		})
		return entry, err
	}
}
