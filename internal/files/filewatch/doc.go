// Package filewatch reports when files may have changed.
//
// A [Watcher] watches directories, not files: files appear, disappear and are replaced, and symbolic links in a path
// come to lead elsewhere. It neither reads the files nor knows when they changed.
//
// Changes on network file systems, and on most FUSE file systems, are not reported, and the kernel may refuse to watch
// (fs.inotify in inotify(7)). So users must also look at their files now and then.
package filewatch
