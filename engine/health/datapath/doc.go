// Package datapath owns the check paths: private IPVS services, each of which sends a check to one server as client
// traffic would go.
//
// A path is a firewall-mark service with a single destination. No traffic but that of checks has its mark. Paths belong
// to no policy, and all loops share them: [CheckPaths] has a lock, and any goroutine may use it. Services outside its
// range of marks are never changed.
package datapath
