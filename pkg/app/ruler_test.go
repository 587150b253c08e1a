package app

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/ruler/rules"
)

func TestOutgoingAlertsNameTheirTenant(t *testing.T) {
	f := func(tenant string, own, series map[string]string, want string) {
		t.Helper()
		alert := rules.Alert{Labels: labels.FromMap(own), Series: labels.FromMap(series)}
		require.Equal(t, want, outgoingLabels(tenant, &alert).String())
		require.Equal(t, own, alert.Labels.Map(), "the state keeps its labels")
	}
	customer, blue := map[string]string{"tenant": "customer"}, map[string]string{"__tenant_id__": "blue"}
	f("", customer, nil, `{tenant="customer"}`)
	f("", blue, nil, `{__tenant_id__="blue"}`)
	f("red", customer, nil, `{__tenant_id__="red", tenant="customer"}`)
	f("red", blue, nil, `{__tenant_id__="red"}`)
	f("red", blue, blue, `{__tenant_id__="red", original___tenant_id__="blue"}`)
}
