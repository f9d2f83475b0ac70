// Package sharing reads share {...} and the flag --share, and is the module leader.
//
// It accepts an etcd without TLS or without a user only with insecure = true. It opens no connection.
//
// A job of leader.run is cancelled when leadership is lost.
package halib
