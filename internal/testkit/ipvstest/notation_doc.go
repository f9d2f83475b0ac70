// Package tabletest reads and writes IPVS tables in a short notation, for tests of the engine.
//
// "1 wrr: 1=3 2=0" is the service tcp 10.0.0.1:80 with the destinations 192.168.0.1:80 of
// weight 3 and 192.168.0.2:80 of weight 0. Only tests may import the package. Of the engine, it
// imports only package plan.
package ipvstest
