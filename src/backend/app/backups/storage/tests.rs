//! Tests storage in a directory, and against a scripted S3 server on loopback.

use std::fs;
use std::sync::Mutex;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::credentials::CredentialSource;
use super::*;
use crate::app::outbound::Endpoint;
use crate::config::{Config, S3Credentials};

const KEYS: &str = "backup_s3_access_key_id = 'id'\nbackup_s3_secret_access_key = 'hunter2'";

/// Accepts only one connection, so every test also shows that it is kept alive.
struct MockServer {
    url: String,
    requests: Arc<Mutex<Vec<String>>>,
}

impl MockServer {
    async fn start(responses: Vec<String>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server =
            Self { url: format!("http://{}", listener.local_addr().unwrap()), requests: Arc::default() };
        let requests = Arc::clone(&server.requests);

        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            for response in responses {
                let mut head = String::new();
                while !head.ends_with("\r\n\r\n") {
                    head.push(char::from(stream.read_u8().await.unwrap()));
                }
                let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
                let mut body = vec![0; length.unwrap_or("0").parse::<usize>().unwrap()];
                stream.read_exact(&mut body).await.unwrap();

                requests.lock().unwrap().push(head + str::from_utf8(&body).unwrap());
                let _ = stream.write_all(response.as_bytes()).await;
            }
        });
        server
    }

    fn request(&self, index: usize) -> String {
        self.requests.lock().unwrap()[index].clone()
    }
}

fn open(url: &str, settings: &str) -> Result<Storage, StorageError> {
    let text = format!("backup_target = 's3://acme/a ü/'\nbackup_s3_endpoint = '{url}'\n{settings}");
    Storage::open(&Config::of_text(&text).unwrap().backup_target.unwrap(), None)
        .map(|storage| storage.with_patience(Duration::ZERO))
}

fn response(status: u16, headers: &str, body: &str) -> String {
    format!("HTTP/1.1 {status} X\r\n{headers}content-length: {}\r\n\r\n{body}", body.len())
}

fn object(body: &str) -> String {
    response(200, "etag: \"1\"\r\n", body)
}

fn failure(status: u16, code: &str, message: &str) -> String {
    let body = format!(
        "<?xml version=\"1.0\"?>\n<Error><Code>{code}</Code><Message>{message} hunter2</Message></Error>"
    );
    response(status, "", &body)
}

fn page(entries: &str) -> String {
    response(200, "", &format!("<ListBucketResult xmlns=\"urn:s3\">{entries}</ListBucketResult>"))
}

#[tokio::test]
async fn a_bucket_writes_reads_and_deletes_over_one_connection() {
    let server = MockServer::start(vec![
        object(""),
        object("x"),
        response(204, "", ""),
        failure(404, "NoSuchKey", ""),
    ])
    .await;
    let storage = open(&server.url, KEYS).unwrap();

    storage.put("log/1", "x".into()).await.unwrap();
    assert_eq!(storage.get("log/1").await.unwrap().unwrap(), "x");
    storage.delete("log/1").await.unwrap();
    assert_eq!(storage.get("log/1").await, Ok(None));

    for part in [
        "PUT /acme/a%20%C3%BC/log/1?",
        "SignedHeaders=content-md5%3Bhost",
        "content-md5: ndTkYSaMgDT1yFZOFVxnpg==",
    ] {
        assert!(server.request(0).contains(part), "{part}");
    }
    assert_eq!(storage.to_string(), "s3://acme/a ü");
}

#[tokio::test]
async fn a_listing_has_all_pages_or_fails() {
    let first = page(
        "<Contents><Key>a ü/d/2</Key></Contents><Contents><Key>a ü/d/</Key></Contents>\
         <IsTruncated>true</IsTruncated><NextContinuationToken>n+</NextContinuationToken>",
    );
    let last = page(
        "<Contents><Key>a ü/d/1</Key></Contents><CommonPrefixes><Prefix>a ü/d/e/</Prefix></CommonPrefixes>",
    );
    let server = MockServer::start(vec![
        first.clone(),
        last,
        first.clone(),
        first,
        page("<IsTruncated>true</IsTruncated>"),
    ])
    .await;
    let storage = open(&server.url, KEYS).unwrap();

    let listing = storage.list("d").await.unwrap();
    assert_eq!(listing.objects, ["1", "2"]);
    assert_eq!(listing.directories, ["e"]);
    assert!(server.request(1).contains("continuation-token=n%2B"));

    for _ in 0..2 {
        assert!(storage.list("d").await.unwrap_err().to_string().contains("incomplete"));
    }
}

#[tokio::test]
async fn each_request_and_each_page_is_retried() {
    let first = page("<IsTruncated>true</IsTruncated><NextContinuationToken>n</NextContinuationToken>");
    let last = page("<Contents><Key>a ü/d/1</Key></Contents><Contents><Key>a ü/d/3</Key></Contents>");
    let throttled = [object(""), object("x"), first, last, response(204, "", "")]
        .map(|sent| [failure(503, "SlowDown", ""), sent]);
    let server = MockServer::start(throttled.concat()).await;
    let storage = open(&server.url, KEYS).unwrap().patient();

    storage.put("a", "x".into()).await.unwrap();
    assert_eq!(storage.get("a").await.unwrap().unwrap(), "x");
    assert_eq!(storage.list_after("d", "2").await.unwrap(), ["3"]);
    assert_eq!(storage.delete("a").await, Ok(Deletion::Done));
    assert!(server.request(5).contains("start-after=a%20%C3%BC%2Fd%2F2"));
    assert!(server.request(7).contains("continuation-token=n"));
}

#[tokio::test]
async fn a_bucket_may_forbid_overwrites_and_deletions() {
    let denied = || failure(403, "AccessDenied", "");
    let server = MockServer::start(
        [
            [denied(), object("x")],
            [denied(), object("other")],
            [denied(), response(204, "", "")],
            [denied(), denied()],
            [failure(403, "RetentionPolicyNotMet", ""), failure(409, "ObjectLockedByBucketPolicy", "")],
        ]
        .concat(),
    )
    .await;
    let storage = open(&server.url, KEYS).unwrap();

    storage.put("a", "x".into()).await.unwrap();
    storage.put("a", "x".into()).await.unwrap_err();
    assert_eq!(storage.delete("a").await, Ok(Deletion::Protected));
    assert!(storage.delete("a").await.unwrap_err().to_string().contains("s3:DeleteObject"));
    for _ in 0..2 {
        assert_eq!(storage.delete("a").await, Ok(Deletion::Protected));
    }
}

#[tokio::test]
async fn an_upload_asks_for_encryption_in_signed_headers() {
    let server = MockServer::start(vec![object(""); 2]).await;
    let storage = open(&server.url, &format!("{KEYS}\nbackup_s3_kms_key_id = 'alias/backups'")).unwrap();

    storage.put("a", Bytes::new()).await.unwrap();
    storage.get("a").await.unwrap();
    for part in [
        "x-amz-server-side-encryption: aws:kms\r\n",
        "x-amz-server-side-encryption-aws-kms-key-id: alias/backups\r\n",
        "host%3Bx-amz-server-side-encryption%3Bx-amz-server-side-encryption-aws-kms-key-id",
    ] {
        assert!(server.request(0).contains(part), "{part}");
    }
    assert!(!server.request(1).contains("encryption"));
}

#[tokio::test]
async fn every_operation_names_the_cause_without_secrets() {
    for (sent, cause, is_transient) in [
        (failure(403, "InvalidAccessKeyId", ""), "access key ID", false),
        (failure(403, "SignatureDoesNotMatch", ""), "secret access key", false),
        (failure(403, "AccessDenied", "Request has expired"), "clocks", false),
        (failure(403, "AccessDenied", "Request is not valid yet"), "clocks", false),
        (failure(403, "AccessDenied", ""), "s3:PutObject", false),
        (failure(404, "NoSuchBucket", ""), "bucket does not exist", false),
        (failure(400, "XMinioAdminBucketQuotaExceeded", ""), "is full", false),
        (failure(503, "SlowDown", ""), "slow down", true),
        (response(400, "x-amz-bucket-region: eu-west-1\r\n", ""), "region eu-west-1", false),
        (response(307, "location: /hunter2\r\n", ""), "redirects", false),
        (response(200, "", "<!doctype html>"), "not an S3 API", false),
        (response(404, "", &"<a>".repeat(50_000)), "not an S3 API", false),
        (response(502, "", ""), "unavailable", true),
    ] {
        let server = MockServer::start(vec![sent; 5]).await;
        let storage = open(&server.url, KEYS).unwrap();

        for error in [
            storage.put("a", Bytes::new()).await.unwrap_err(),
            storage.get("a").await.unwrap_err(),
            storage.list("").await.unwrap_err(),
            storage.check().await.unwrap_err(),
        ] {
            let text = error.to_string();
            assert!(text.contains(cause) && !text.contains("hunter2") && !text.contains("X-Amz"), "{text}");
            assert_eq!(error.is_transient(), is_transient, "{text}");
        }
    }
}

#[tokio::test]
async fn a_cut_or_oversized_response_is_no_object() {
    for (sent, is_transient) in
        [(object("whole").replace("whole", "wh"), true), (object(&"x".repeat(MAX_OBJECT_BYTES + 1)), false)]
    {
        let server = MockServer::start(vec![sent]).await;
        let error = open(&server.url, KEYS).unwrap().get("a").await.unwrap_err();
        assert_eq!(error.is_transient(), is_transient, "{error}");
    }
}

#[tokio::test]
async fn a_credentials_file_is_read_again() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let server = MockServer::start(vec![object(""); 2]).await;
    let storage =
        open(&server.url, &format!("backup_s3_credentials_file = '{}'", file.path().display())).unwrap();
    assert!(storage.get("a").await.unwrap_err().to_string().contains("lacks aws_access_key_id"));

    for content in [
        "\u{feff}[default]\r\naws_access_key_id = one\r\naws_secret_access_key = s\r\n[other]\r\naws_access_key_id = no",
        "export AWS_ACCESS_KEY_ID=\"two\"\nAWS_SECRET_ACCESS_KEY=s\nAWS_SESSION_TOKEN=t=\n",
    ] {
        fs::write(file.path(), content).unwrap();
        storage.get("a").await.unwrap();
    }
    assert!(server.request(0).contains("Credential=one%2F"));
    assert!(
        server.request(1).contains("Credential=two%2F") && server.request(1).contains("Security-Token=t%3D")
    );
}

#[tokio::test]
async fn unusable_settings_fail_before_any_request() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let server = MockServer::start(Vec::new()).await;
    let empty_ca = format!("{KEYS}\nbackup_s3_ca_file = '{}'", file.path().display());

    for (settings, cause) in [
        ("", "requires credentials"),
        ("backup_s3_access_key_id = 'id'", "set both"),
        (empty_ca.as_str(), "no certificate"),
    ] {
        assert!(open(&server.url, settings).unwrap_err().to_string().contains(cause), "{cause}");
    }
}

#[tokio::test]
async fn a_web_identity_is_refreshed_early_and_outlasts_an_outage() {
    let session = |id: &str, hour: u8| {
        object(&format!(
            "<Credentials><AccessKeyId>{id}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>\
             <Expiration>1970-01-01T0{hour}:00:00Z</Expiration></Credentials>"
        ))
    };
    let server = MockServer::start(vec![
        session("one", 1),
        response(503, "", ""),
        session("two", 2),
        failure(403, "AccessDenied", ""),
    ])
    .await;
    let file = tempfile::NamedTempFile::new().unwrap();
    let configured = S3Credentials::WebIdentity {
        token_file: file.path().to_owned(),
        role_arn: Some("arn:role".to_owned()),
        sts_endpoint: server.url.clone(),
    };
    let source = CredentialSource::new(configured, |url| Ok(Endpoint::new(url, None, None).unwrap()));
    let Ok(CredentialSource::WebIdentity(identity)) = source else { panic!("not a web identity") };

    for (minute, id) in [(0, "one"), (29, "one"), (31, "one"), (32, "one"), (40, "one"), (41, "two")] {
        fs::write(file.path(), format!("token{minute}\r\n")).unwrap();
        assert_eq!(identity.load_at(minute * 60_000).await.unwrap().key(), id);
        drop(identity.exchange.lock().await);
    }

    let hung_exchange = identity.exchange.lock().await;
    assert_eq!(identity.load_at(100 * 60_000).await.unwrap().key(), "two");
    drop(hung_exchange);
    assert!(server.request(2).ends_with("&RoleArn=arn%3Arole&WebIdentityToken=token40"));
    assert!(identity.load_at(121 * 60_000).await.unwrap_err().to_string().contains("trust policy"));
}

#[tokio::test]
async fn a_directory_stores_objects_and_leaves_nothing_behind() {
    let parent = tempfile::tempdir().unwrap();
    let root = parent.path().join("target");
    let storage = Storage::in_directory(&root);
    assert!(storage.get("a").await.is_err() && storage.list("").await.is_err());

    for (name, content) in [("a/2", "new"), ("a/1", ""), ("a/b/3", ""), ("a/2", "new")] {
        storage.put(name, content.into()).await.unwrap();
    }
    let listing = storage.list("a").await.unwrap();
    assert_eq!(listing.objects, ["1", "2"]);
    assert_eq!(listing.directories, ["b"]);
    assert_eq!(storage.get("a/2").await.unwrap().unwrap(), "new");
    for name in ["../outside", "a//b", ""] {
        assert!(storage.put(name, Bytes::new()).await.is_err(), "{name}");
    }

    fs::File::create(root.join(".conclave-upload-1")).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
    for name in ["a/1", "a/2", "a/b/3", "a/b/3"] {
        storage.delete(name).await.unwrap();
    }
    assert_eq!(storage.get("a/2").await, Ok(None));
    assert_eq!(storage.list("").await, Ok(Listing::default()));

    storage.check().await.unwrap();
    assert_eq!(fs::read_dir(root).unwrap().count(), 0);
}
