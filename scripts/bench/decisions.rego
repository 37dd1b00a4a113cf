# The rule of decisions_data.py. Every step is a lookup by key, so OPA scans nothing.
# Unlike Conclave, it knows no wildcards, expiry or disabled users, because the data has none.
package authz

default allow := false

allow if {
	permission := concat(":", [input.resource.type, input.action.name])
	resource := concat("/", [input.resource.type, input.resource.id])
	principals := graph.reachable(data.member_of, [concat("/", ["users", input.subject.id])])

	some target in graph.reachable(data.parents, [resource])
	bound := data.bindings[target]
	some principal in principals
	some role in bound[principal]
	data.roles[role][permission]
}
