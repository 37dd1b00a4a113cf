//! Lists the operations of the OpenAPI specification.

use serde_json::Value;

/// Method, path, operation.
pub fn operations(document: &Value) -> Vec<(&str, &str, &Value)> {
    let paths = document["paths"].as_object().unwrap();
    let members =
        paths.iter().flat_map(|(path, item)| item.as_object().unwrap().iter().map(move |m| (path, m)));
    members.map(|(path, (method, operation))| (method.as_str(), path.as_str(), operation)).collect()
}
