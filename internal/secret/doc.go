// Package secret decides what the status, the logs and the state file show of the settings that
// users type.
//
// What a check sends to a server or hands to a program may be secret: headers, arguments, the text
// of send, passwords, the values of a query. In its place stands a mark such as
// hidden:3f9a12bc44d1. Equal texts have equal marks, so a change is visible. Marks are made with a
// [Key] that never leaves the machine, so passwords cannot be tried out on them.
//
// To show another setting, add its name to the list in identity.go.
package secret
