package api

import (
	"net/http"
	"strings"

	"logstore/pkg/api/ui"
	"logstore/pkg/auth"
)

// pagePolicy is the Content-Security-Policy: the page loads only its own files and calls only its own server. Styles are
// inline because the editor and the charts write them into the document.
const pagePolicy = "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; connect-src 'self' ws: wss:; frame-ancestors 'self'; base-uri 'none'; form-action 'self'"

// guardPage sets the security headers of every HTML answer. They also prevent clickjacking: other sites cannot show the
// page in a frame. With the policy no-referrer, browsers would send a form of the page itself with "Origin: null", and
// it would be rejected.
func guardPage(h http.Header) {
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("X-Frame-Options", "SAMEORIGIN")
	h.Set("Content-Security-Policy", pagePolicy)
}

// uiRoutes serves the embedded page under /ui/. It needs no tenant, as the page calls the API for its data. It needs
// credentials, but of any user: the browser prompts for them here.
func (a *API) uiRoutes() {
	files, err := ui.Files()
	if err != nil {
		panic("BUG: the embedded page cannot be read: " + err.Error())
	}
	a.route("/ui", auth.Any, func(w http.ResponseWriter, _ *http.Request) error {
		// Relative to the address that the client sees, so that it also holds behind a proxy that adds a prefix.
		w.Header().Set("Location", "ui/")
		w.WriteHeader(http.StatusFound)
		return nil
	}, http.MethodGet)
	a.route("/explore", auth.Any, redirectExplore, http.MethodGet)
	a.route("/ui/{path...}", auth.Any, a.withGzip(func(w http.ResponseWriter, r *http.Request) error {
		name := r.PathValue("path")
		if name == "" {
			name = "index.html"
		}
		f, ok := files[name]
		if !ok {
			http.NotFound(w, r)
			return nil
		}
		h := w.Header()
		h.Set("ETag", f.ETag)
		h.Set("Cache-Control", "no-cache")
		h.Set("Content-Type", f.ContentType)
		guardPage(h)
		if strings.Contains(r.Header.Get("If-None-Match"), f.ETag) {
			w.WriteHeader(http.StatusNotModified)
			return nil
		}
		_, err := w.Write(f.Body)
		return ignoreGone(err)
	}), http.MethodGet)
}
