//! Checks whether the cluster's emails are delivered.

use conclave_cluster::{Clock, LogTime, SystemClock};

use super::{Check, Health};
use crate::clock::parse_rfc3339;
use crate::config::Config;
use crate::mail::{ClusterMail, PATH};
use crate::operator;

const NAME: &str = "mails";
/// If an email has waited longer, several attempts to send it have failed.
const WARN_WAIT_MS: u64 = 300_000;

/// Asks the node for the delivery status of the whole cluster. `None` if there is no SMTP server.
pub(super) async fn look(config: &Config) -> Option<Check> {
    let answer = operator::ask(config, "GET", PATH).await.ok()?;
    judge(&serde_json::from_str(&answer).ok()?, SystemClock.now())
}

fn judge(mail: &ClusterMail, now: LogTime) -> Option<Check> {
    let server = &mail.server.as_ref()?.url;
    if !mail.is_sending {
        let remedy = "set the URL that links in emails begin with: `conclave openid base URL`";
        return Some(Check::is(NAME, Health::Warn, "none are sent: the cluster has no URL", remedy));
    }
    let answer = mail.answer.as_deref().unwrap_or("no response yet");
    let oldest = mail.oldest_queued_at.as_deref().and_then(parse_rfc3339);
    let wait_ms = oldest.map_or(0, |since| now.0.saturating_sub(since.0));
    // With wrong settings, the server accepts no email at all.
    let takes_none = mail.queued > 0 && mail.sent == 0 && mail.answer.is_some();
    if takes_none || wait_ms > WARN_WAIT_MS {
        let figure = format!("{} queued, the oldest for {} minutes: {answer}", mail.queued, wait_ms / 60_000);
        let tokens =
            mail.server.as_ref()?.oauth_token_url.as_ref().map_or_default(|url| format!(" and {url}"));
        let remedy =
            format!("let all nodes reach {server}{tokens}, or correct the settings with `conclave mail set`");
        return Some(Check::is(NAME, Health::Warn, figure, remedy));
    }
    // Some failures are normal, because users mistype their address.
    if mail.failed * 10 > mail.failed + mail.sent {
        let figure = format!("{} failed in the last day, {} were sent: {answer}", mail.failed, mail.sent);
        let remedy = "correct the sender with `conclave mail set`, or the addresses of these users";
        return Some(Check::is(NAME, Health::Warn, figure, remedy));
    }
    if mail.sent == 0 && mail.answer.is_some() {
        let remedy = "correct the settings with `conclave mail set`, which tests them again";
        return Some(Check::is(NAME, Health::Warn, format!("{server} cannot be used: {answer}"), remedy));
    }
    let plain = if server.starts_with("smtp+private") { ", without TLS" } else { "" };
    Some(Check::ok(NAME, format!("{} sent in the last day through {server}{plain}", mail.sent)))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn judged(more: &Value) -> Option<Check> {
        let mut mail = json!({"is_sending": true, "answer": "451 4.3.0 later"});
        mail.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        let now = parse_rfc3339("2026-12-24T06:00:00Z").unwrap();
        judge(&serde_json::from_value(mail).unwrap(), now)
    }

    #[test]
    fn a_relay_without_tls_and_the_token_endpoint_are_named() {
        let server = json!({"url": "smtp+private://relay", "from": "a@b", "rate": 1, "oauth_token_url": "https://t.example"});
        assert!(judged(&json!({"server": server, "sent": 1})).unwrap().figure.ends_with("without TLS"));
        assert!(
            judged(&json!({"server": server, "queued": 1}))
                .unwrap()
                .remedy
                .unwrap()
                .contains("https://t.example")
        );
    }

    #[test]
    fn mails_that_wait_or_fail_are_told_with_the_answer() {
        assert_eq!(judged(&json!({})), None);
        let server = json!({"url": "smtps://mail.example.com", "from": "login@example.com", "rate": 10});
        for (more, health, told) in [
            (json!({"sent": 19, "failed": 1}), Health::Ok, "19 sent"),
            (json!({}), Health::Warn, "cannot be used: 451"),
            (json!({"sent": 2, "failed": 1}), Health::Warn, "1 failed in the last day, 2 were sent: 451"),
            (
                json!({"sent": 1, "queued": 1, "oldest_queued_at": "2026-12-24T05:56:00Z"}),
                Health::Ok,
                "1 sent",
            ),
            (
                json!({"queued": 1, "oldest_queued_at": "2026-12-24T05:59:50Z"}),
                Health::Warn,
                "1 queued, the oldest for 0 minutes: 451 4.3.0 later",
            ),
            (
                json!({"sent": 9, "queued": 3, "oldest_queued_at": "2026-12-24T05:48:00Z"}),
                Health::Warn,
                "3 queued, the oldest for 12 minutes: 451 4.3.0 later",
            ),
            (json!({"is_sending": false}), Health::Warn, "no URL"),
        ] {
            let mut with_server = more.clone();
            with_server["server"] = server.clone();
            let check = judged(&with_server).unwrap();
            assert!(check.health == health && check.figure.contains(told), "{more}: {check:?}");
            assert_eq!(check.remedy.is_some(), health == Health::Warn, "{more}");
        }
    }
}
