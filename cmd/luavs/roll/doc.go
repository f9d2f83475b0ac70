// Package roll carries out luavs roll: it takes the servers of a virtual server out of rotation a few at
// a time, updates them, and continues only when they are healthy again. Package rolling has the rules that it
// shares with the roll job.
//
// A roll keeps no state of its own. While it runs, its drains have an owner that no other roll has. When it
// stops, it passes them to the owner [Stopped], and the next roll begins with those servers. A release
// that fails its checks therefore never reaches more than one batch, however often it is rolled.
//
// A roll stops at the first failure, and ends only the drains of rolls.
package roll
