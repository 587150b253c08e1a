//go:build shortcuts

package shortcut

import (
	"encoding/json"
	"log"
	"net/http"
	"os"
)

// Switchable is set in a build with the tag shortcuts.
const Switchable = true

// A benchmark flips the switches of a running process, so that both ways are measured on the same data and ring.
func init() {
	if port := os.Getenv("LOGSTORE_SHORTCUTS_PORT"); port != "" {
		go func() { log.Fatal(http.ListenAndServe("127.0.0.1:"+port, http.HandlerFunc(serveSwitches))) }()
	}
}

// serveSwitches passes the parameters off to SwitchOff, and answers with Counts. The caller must wait until the store
// is ready, because packages declare their switches until then.
func serveSwitches(w http.ResponseWriter, r *http.Request) {
	if err := SwitchOff(r.URL.Query()["off"]...); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	_ = json.NewEncoder(w).Encode(Counts()) // The client sees a failed write itself.
}
