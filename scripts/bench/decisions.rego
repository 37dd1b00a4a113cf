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

# The same with the rules of decisions_conditions.py. Rego compares values of any types, so the rules test the type, as Conclave does.
default allow_with_conditions := false

allow_with_conditions if {
	permission := concat(":", [input.resource.type, input.action.name])
	some role in held_roles
	data.roles[role][permission]

	record := data.attributes.records[input.resource.id]
	is_string(record.status)
	record.status != "archived"

	clearance := data.attributes.users[input.subject.id].clearance
	is_number(clearance)
	is_number(record.level)
	clearance >= record.level

	is_number(input.action.properties.amount)
	input.action.properties.amount <= 500

	may_use_channel

	input.context.country in {"AT", "BE", "CH", "DE", "DK", "ES", "FR", "IT", "NL", "SE"}
}

may_use_channel if "editor" in held_roles

may_use_channel if input.context.channel == "web"

held_roles contains role if {
	resource := concat("/", [input.resource.type, input.resource.id])
	principals := graph.reachable(data.member_of, [concat("/", ["users", input.subject.id])])

	some target in graph.reachable(data.parents, [resource])
	bound := data.bindings[target]
	some principal in principals
	some role in bound[principal]
}
