// Package capacity has the limits that the daemon and the importer share, so that the importer accepts what the daemon
// can load.
package capacity

// PolicyFile is the size of the largest policy file, in bytes.
const PolicyFile = 16 << 20

// ImportedFile is the size of the largest file to import, in bytes. Other formats are longer than their policies.
const ImportedFile = 2 * PolicyFile

// GARPCount is how many gratuitous ARP packets a vrrp may send for an address at a time.
const GARPCount = 20
