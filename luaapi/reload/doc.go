// Package reload loads the policies in files and directories, and keeps them active.
//
// A [Set] loads the files, passes the policies to the engine, and does so again when a file changes or an operator
// requests it. Each new version is first compiled, run and validated in a VM of its own. If that fails, the active
// version keeps running, and the error is reported until it is fixed.
//
// # A reload
//
// reload.go has the steps, which fill in a [draft]:
//
//  1. Read the files, and select those that must be loaded (draft.go).
//  2. Load them, which has no side effects. A slow file continues in the background, and a later reload collects it
//     (loading.go). One whose module has become blank, or whose data has lost all servers, is rejected (emptied.go).
//  3. Decide which of them can become active together (postpone.go, change_plan.go).
//  4. Activate those in one step (apply.go), and report the others (report.go).
//
// A start is a reload too. Each version that becomes active is saved, and if a start finds an error, the saved versions
// take the place of the active ones (last_good.go).
//
// The values of data.follow are inputs like files. The active policy sends them to the [inbox], the next load reads
// them, and they are saved with its version.
//
// # Ownership
//
// Only [Set.Start], and then the goroutine of [Set.Run], changes which policies are active. Other goroutines send it
// requests (request.go), or read what it has published (problems.go).
package reload
