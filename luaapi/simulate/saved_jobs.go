package simulate

import (
	"encoding/json"
	"sync"
)

// savedJobs keeps the records of jobs across a simulated restart.
type savedJobs struct{ records sync.Map }

func (s *savedJobs) Save(key string, value any) { s.records.Store(key, value) }

func (s *savedJobs) Recall() map[string][]byte {
	all := map[string][]byte{}
	for key, value := range s.records.Range {
		if value != nil {
			all[key.(string)], _ = json.Marshal(value) // plain structs: it never fails
		}
	}
	return all
}
