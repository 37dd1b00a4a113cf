//! The fuzz target for the responses of DNS servers.

use conclave_cluster::fuzzing::must;
use simple_dns::{CLASS, Name, Packet, Question, TYPE};

use super::dns::read_values;

/// The response to query 1, for the TXT records of `acme.example`.
pub(crate) fn dns_response(data: &[u8]) {
    let name = must(Name::new("acme.example"), "a name");
    let mut query = Packet::new_query(1);
    query.questions.push(Question::new(name, TYPE::TXT.into(), CLASS::IN.into(), false));

    if let Ok(values) = read_values(&query, data) {
        assert!(data.starts_with(&[0, 1]), "the response to another query is accepted");
        assert!(values.concat().len() < data.len(), "the values are longer than their response");
    }
}
