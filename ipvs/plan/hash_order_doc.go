// Package hashorder keeps the destinations of a hashing scheduler in address order, so that directors
// with the same servers send a client to the same one.
//
// The kernel fills a hash table in the order in which the destinations were added, and the only way to
// move one is to delete it and add it again. The kernel then revives the deleted destination with its
// connections and counters. Packets that arrive in between are dropped, but with expire_nodest_conn they
// end their connection, and a client that connects in between loses its persistence template. A
// destination for which either could happen is never moved.
package plan
