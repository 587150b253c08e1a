package client

// FlagsHelp ends the help of a command that has Flags.
const FlagsHelp = "The store's address comes from -addr or $LOKI_ADDR, " +
	"the tenant from -org-id or $LOKI_ORG_ID, user and password\n" +
	"from $LOKI_USERNAME and $LOKI_PASSWORD, a token from $LOKI_BEARER_TOKEN or $LOKI_BEARER_TOKEN_FILE."
