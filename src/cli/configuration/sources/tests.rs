//! Files as people write and save them.

use serde_json::json;

use super::*;

fn merge<B: AsRef<[u8]>>(files: &[B]) -> Result<(Value, Sources), BadInput> {
    let file = |(name, bytes): (char, &B)| SourceFile {
        path: format!("{name}.yaml").into(),
        bytes: bytes.as_ref().to_vec().into(),
    };
    let environment = |name: &str| {
        [("SET", "hunter2\r\n"), ("EMPTY", "")].iter().find(|one| one.0 == name).map(|one| one.1.into())
    };
    Sources::merge(&('a'..).zip(files).map(file).collect::<Vec<_>>(), &environment)
}

fn read<B: AsRef<[u8]>>(files: &[B]) -> Result<Value, Vec<String>> {
    let checked = merge(files).and_then(|(config, sources)| sources.check().map(|()| config));
    checked.map_err(|error| error.0.lines().skip(1).map(str::to_owned).collect())
}

#[test]
fn encodings_and_line_ends_give_the_clean_result() {
    let clean = "openid:\n  language: no\n  mcp: off\ngroups:\n  2027: {description: Zoë}\n  no:\n    description: |\n      a\n      b\n";
    let expected = json!({"openid": {"language": "no", "mcp": "off"}, "groups": {"2027": {"description": "Zoë"}, "no": {"description": "a\nb\n"}}});
    let windows = format!("\u{feff}{}", clean.replace('\n', "\r\n"));
    let utf16 = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let json_with_tabs = format!("{expected:#}").replace("  ", "\t");
    for bytes in [clean.into(), utf16, windows.into_bytes(), json_with_tabs.into_bytes()] {
        assert_eq!(read(&[bytes]), Ok(expected.clone()));
    }
}

#[test]
fn each_broken_file_names_its_cause() {
    let errors =
        read(&[b"roles:\n\tops: {}\n".as_slice(), b"a: 1\nb: Zo\xeb\n", b"- 1\n", b"roles:\n  a: [*]\n"])
            .unwrap_err();
    let expected = [
        "a.yaml:2: this line is indented with a tab",
        "b.yaml:2: line 2 is not UTF-8",
        "c.yaml:1: a configuration is a map",
        "d.yaml:2: put a value",
    ];
    assert_eq!(errors.len(), expected.len(), "{errors:?}");
    errors.iter().zip(expected).for_each(|(error, start)| assert!(error.starts_with(start), "{error}"));
}

#[test]
fn no_error_quotes_a_value() {
    for secret in [
        "!hunter2",
        "*hunter2",
        "\"hunter2",
        "hunter2: x",
        "@hunter2",
        "[hunter2",
        "!!int hunter2",
        "4711e999",
        "\"\\hunter2\"",
    ] {
        let error = read(&[format!("secret: {secret}\n")]).unwrap_err().concat();
        assert!(!error.contains("unter2") && !error.contains("4711"), "{error}");
    }
}

#[test]
fn files_share_sections_but_not_objects() {
    let first = "version: 1\nx-base: &base {a: 1, b: 1}\nroles:\n  ops: {<<: *base, b: 2}\n---\nroles:\n";
    assert_eq!(
        read(&[first, "# nothing\n", "version: 1\nroles: {dev: }\n"]),
        Ok(json!({"version": 1, "roles": {"ops": {"a": 1, "b": 2}, "dev": null}}))
    );
    let expected = [
        "b.yaml:1: version: has two different values; the first is at a.yaml:1",
        "b.yaml:3: roles.ops: duplicate key; the first is at a.yaml:4",
        "b.yaml:6: roles.dev.a: duplicate key; the first is at b.yaml:5",
    ];
    assert_eq!(
        read(&[first, "version: 2\nroles:\n  ops: {}\n  dev:\n    a: 1\n    a: 2\n"]).unwrap_err(),
        expected
    );
}

#[test]
fn only_whole_values_are_substituted_and_never_stored_json() {
    let directory = tempfile::tempdir().unwrap();
    let [secret, logo] = ["secret", "logo"].map(|name| directory.path().join(name));
    std::fs::write(&secret, "\u{feff}hunter3\r\n").unwrap();
    std::fs::write(&logo, b"\x89PNG").unwrap();
    let config = |secrets, logo| json!({"clients": {"a": {"client_secret": secrets, "name": "${SET}", "claims": [{"value": {"$env": "SET"}}]}}, "openid": {"brand": {"logo": logo}}});
    let text = config(json!([{"$env": "SET"}, {"$file": secret}]), json!({"$file": logo})).to_string();
    assert_eq!(read(&[text]), Ok(config(json!(["hunter2", "hunter3"]), json!("iVBORw=="))));
    assert_eq!(read(&["a: {$env: UNSET}\nb: {$env: EMPTY}\nc: {$file: missing}\n"]).unwrap_err().len(), 3);
}

#[test]
fn errors_of_the_cluster_get_the_nearest_line() {
    let (_, mut sources) = merge(&[
        "\nwebhooks:\n  https://a.example/x:\n    types:\n      - a\n      - b\n    secret: {$env: UNSET}\n",
    ])
    .unwrap();
    for path in ["types.1", "header.name", "secret"] {
        sources.add_remote_error(&format!("webhooks.https://a.example/x.{path}"), "wrong");
    }
    sources.add_remote_error("version", "missing");
    assert_eq!(sources.errors.iter().map(|(position, _)| position.line).collect::<Vec<_>>(), [1, 3, 6, 7]);
}

#[test]
fn an_export_reads_back_as_it_was() {
    let long = "word ".repeat(60);
    for text in [
        "no",
        "null",
        "~",
        "true",
        "007",
        "1e3",
        "1_000",
        "0x1f",
        ".inf",
        "*",
        "iam:*",
        "#1f5f4a",
        "a: b",
        "a #b",
        "<<",
        "- a",
        " a ",
        "",
        "$env",
        "a:",
        "'",
        "\"",
        "{{link}}",
        "a\nb",
        "a\n\n",
        "\n",
        " a\n b\n",
        "a\r\nb",
        "a\tb",
        "a \nb",
        "\u{feff}a",
        "a\u{85}b",
        "a\u{2028}b",
        "---",
        &long,
        long.trim(),
    ] {
        let config =
            json!({"version": 1, "a": {text: {"list": [text], "none": [], "text": text}}, "b": {"c": {}}});
        let written = yaml::write(&config).unwrap();
        assert_eq!(read(&[&written]), Ok(config), "{written}");
    }
}

#[test]
fn a_placeholder_never_becomes_a_secret() {
    let file = |value: &str| format!("clients:\n  app:\n    name: ${{NAME}}\n    client_secret: {value}\n");
    for value in
        ["${SECRET}", "$(env:SECRET)", "$SECRET", "'{{ .secret }}'", "['##S##']", "Bearer ${T}", "{env: SET}"]
    {
        let errors = read(&[file(value)]).unwrap_err();
        assert!(errors.len() == 1 && errors[0].contains("write `{$env: NAME}`"), "{value}: {errors:?}");
    }
    assert!(read(&[file("$2a$x${y")]).is_ok());
    assert!(!read(&[file("{$env: hunter2}")]).unwrap_err()[0].contains("hunter2"));
    assert!(read(&["openid:\n  brand:\n    color: #1f5f4a\n"]).unwrap_err()[0].contains("in quotes"));
}
