package doctor

// A basis says what a kind of finding rests on.
type basis int

const (
	// observed findings rest on something that was found: a setting, a rule, an answer or failing clients.
	observed basis = iota + 1

	// inferred findings rest on not finding something. The network may do without it in a way that LuaVS cannot read,
	// so they are hints unless their rule gives a [Confidence].
	inferred
)

// A kind is what all findings with one name have in common.
type kind struct {
	basis      basis
	directness directness
}

// kinds has a row for each name of a finding.
var kinds = map[Name]kind{
	VIPMissing:       {inferred, cause},
	MarkNotSet:       {inferred, cause},
	MarkNotLocal:     {inferred, cause},
	NoRouteToServer:  {inferred, cause},
	NeighbourSilent:  {inferred, cause},
	ServerSilent:     {inferred, guess},
	ServerIgnoresVIP: {inferred, guess},
	ServerGateway:    {inferred, guess},
	NoRouteToClient:  {inferred, cause},
	NotPersistent:    {inferred, cause},

	ModuleMissing:        {observed, cause},
	ServiceMissing:       {observed, cause},
	IPv6Disabled:         {observed, cause},
	VIPTentative:         {observed, cause},
	VIPUnanswered:        {observed, cause},
	VIPConflict:          {observed, cause},
	ServerAnswersARP:     {observed, cause},
	InterfaceDown:        {observed, cause},
	ReversePath:          {observed, cause},
	MarkLoops:            {observed, cause},
	FirewallDrops:        {observed, cause},
	FirewallDNAT:         {observed, cause},
	FirewallDropsFIN:     {observed, cause},
	SloppyTCPOff:         {observed, cause},
	SloppySCTPOff:        {observed, cause},
	FTPData:              {observed, cause},
	ConntrackFull:        {observed, cause},
	FewBuckets:           {observed, cause},
	BackupOnly:           {observed, cause},
	DirectorsLoop:        {observed, cause},
	ClientsStuck:         {observed, cause},
	DefenseDrops:         {observed, cause},
	NoServer:             {observed, cause},
	HashWeights:          {observed, cause},
	ServerNotOnLink:      {observed, cause},
	NeighbourWrong:       {observed, cause},
	NeighboursFull:       {observed, cause},
	ServerAddress:        {observed, cause},
	ServerRefuses:        {observed, cause},
	PathMTU:              {observed, cause},
	SNATUntracked:        {observed, cause},
	SNATUnderDR:          {observed, cause},
	DNATUntracked:        {observed, cause},
	OnePacketNAT:         {observed, cause},
	ForwardingOff:        {observed, cause},
	AcceptLocal:          {observed, cause},
	SendRedirects:        {observed, cause},
	ClientOnDirector:     {observed, cause},
	NotExamined:          {observed, cause},
	FirewallDropsVRRP:    {observed, cause},
	SyncRefreshOff:       {observed, cause},
	FirewallDropsSync:    {observed, cause},
	FirewallDropsShare:   {observed, cause},
	NATReturnPath:        {observed, symptom},
	ClientInServerSubnet: {observed, symptom},
	HandshakesIncomplete: {observed, symptom},
}
