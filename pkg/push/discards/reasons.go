package discards

// The reasons that loki_discarded_samples_total lacks.
const (
	IngestRule           = "ingest_rule"
	Unavailable          = "unavailable"
	DiskFull             = "disk_full"
	MemoryLimit          = "memory_limit"
	InvalidPush          = "invalid_push"
	PushTooSlow          = "push_too_slow"
	PushTooLarge         = "push_too_large"
	DecompressedTooLarge = "decompressed_push_too_large"
	SyslogQueueFull      = "syslog_queue_full"
	SyslogSocketFull     = "syslog_socket_full"
	SyslogStreamLimit    = "syslog_stream_limit"
	SyslogHandshake      = "syslog_handshake"
	NoTenant             = "no_tenant"
	InvalidTenant        = "invalid_tenant"
	NoCredentials        = "no_credentials"
	InvalidCredentials   = "invalid_credentials"
	TenantNotAllowed     = "tenant_not_allowed"
	WriteNotAllowed      = "write_not_allowed"
	OtherSite            = "other_site"
	PasswordChecksBusy   = "password_checks_busy"
	WrongEndpoint        = "wrong_endpoint"
	ReadOnly             = "read_only"
)

// LimitsPrefix begins the settings that each tenant may have a value of its own for.
const LimitsPrefix = "limits_config."

const usersFile = "logstore.auth.file"

// explanations has the description of each reason, and then the setting that decides, if there is one.
var explanations = map[string][2]string{
	"rate_limited":             {"Tenant's rate limit exceeded", LimitsPrefix + "ingestion_rate_mb"},
	"per_stream_rate_limit":    {"Stream's rate limit exceeded", LimitsPrefix + "per_stream_rate_limit"},
	"stream_limit":             {"Too many active streams", LimitsPrefix + "max_global_streams_per_user"},
	"blocked_ingestion":        {"Tenant is blocked", LimitsPrefix + "block_ingestion_until"},
	"blocked_ingestion_policy": {"Policy is blocked", LimitsPrefix + "block_ingestion_policy_until"},

	"line_too_long":               {"Line too long", LimitsPrefix + "max_line_size"},
	"greater_than_max_sample_age": {"Timestamp too old", LimitsPrefix + "reject_old_samples_max_age"},
	"too_far_in_future":           {"Timestamp in the future", LimitsPrefix + "creation_grace_period"},
	"out_of_order":                {"Line out of order", LimitsPrefix + "unordered_writes"},
	"no_schema":                   {"Timestamp before the first schema period", "schema_config.configs"},

	"max_label_names_per_series": {"Too many labels", LimitsPrefix + "max_label_names_per_series"},
	"label_name_too_long":        {"Label name too long", LimitsPrefix + "max_label_name_length"},
	"label_value_too_long":       {"Label value too long", LimitsPrefix + "max_label_value_length"},
	"missing_enforced_labels":    {"Required label missing", LimitsPrefix + "enforced_labels"},
	"missing_labels":             {"Stream without labels"},
	"duplicate_label_names":      {"Duplicate label name"},

	"structured_metadata_too_large":  {"Metadata too large", LimitsPrefix + "max_structured_metadata_size"},
	"structured_metadata_too_many":   {"Too many attributes", LimitsPrefix + "max_structured_metadata_entries_count"},
	"disallowed_structured_metadata": {"Metadata not allowed", LimitsPrefix + "allow_structured_metadata"},

	"invalid_labels": {"Malformed labels"},
	"invalid_stream": {"Malformed stream"},
	"invalid_entry":  {"Malformed entry"},
	"invalid_json":   {"Malformed JSON"},

	IngestRule:           {"Matched an ingest rule", "logstore.ingest_rules.file"},
	Unavailable:          {"No ingester available"},
	DiskFull:             {"Disk full", "ingester.wal.disk_full_threshold"},
	MemoryLimit:          {"Memory limit reached", "logstore.memory_limit"},
	InvalidPush:          {"Malformed push"},
	PushTooSlow:          {"Push arrived too slowly", "server.http_server_read_timeout"},
	PushTooLarge:         {"Push too large", "distributor.max_recv_msg_size"},
	DecompressedTooLarge: {"Push too large after decompression", "distributor.max_decompressed_size"},
	SyslogQueueFull:      {"Syslog queue full", "logstore.syslog.udp_queue_size"},
	SyslogSocketFull:     {"Syslog socket buffer full", "sysctl net.core.rmem_max"},
	SyslogStreamLimit:    {"Too many active streams for syslog", LimitsPrefix + "max_global_streams_per_user"},
	SyslogHandshake:      {"Syslog TLS handshake failed", "logstore.syslog.listen_tls"},

	NoTenant:           {"No tenant in X-Scope-OrgID (401)", "auth_enabled"},
	InvalidTenant:      {"Invalid tenant in X-Scope-OrgID, or several"},
	NoCredentials:      {"No credentials (401)", usersFile},
	InvalidCredentials: {"Invalid credentials (401)", usersFile},
	TenantNotAllowed:   {"User may not access the requested tenant (403)", usersFile},
	WriteNotAllowed:    {"User may not write (403)", usersFile},
	OtherSite:          {"Push from a web page of another site (403)", "logstore.allowed_origins"},
	PasswordChecksBusy: {"Too many password checks at once"},
	WrongEndpoint:      {"Wrong path or method (404, 405)"},
	ReadOnly:           {"Store is read-only", "logstore.read_only"},
}

// Explain returns a reason in words, and the setting that decides, which is empty if none does.
func Explain(reason string) (description, setting string) {
	if e, ok := explanations[reason]; ok {
		return e[0], e[1]
	}
	return reason, "" // A newer member may have more reasons.
}
