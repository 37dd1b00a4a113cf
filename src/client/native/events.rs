//! Event feeds: the audit log as a stream.

use std::fmt;
use std::time::Duration;

use bytes::BytesMut;
use reqwest::Response;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::time::{sleep, timeout};

use super::{Audit, AuditRecord, DescribedRecord};
use crate::call::stream;
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;
use crate::{Client, Error};

/// Selects events; `None` does not filter.
#[derive(Clone, Debug, Default)]
pub struct EventQuery {
    /// An action, such as `user.create`; a final `*` matches any ending.
    pub action: Option<String>,
    /// The target of the action; a final `*` matches any ending.
    pub target: Option<String>,
    /// The actor.
    pub by: Option<String>,
    /// Whether the action succeeded.
    pub success: Option<bool>,
    /// An id that occurs anywhere in the target.
    pub about: Option<String>,
    /// The IP address.
    pub address: Option<String>,
    /// [`Events::last_id`] of an earlier feed, or the number of a record: the feed continues after it. Without it, the
    /// feed begins with the next event.
    pub after: Option<String>,
    /// The number of the last record; the feed ends with it.
    pub until: Option<u64>,
}

/// An event of a feed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// A record of the audit log.
    Record(Box<AuditRecord>),
    /// The cluster was restored from a backup and no longer contains the last event. The feed continues after the
    /// newest record. Read your data again.
    Reset,
    /// The records between these numbers were deleted before the feed reached them.
    Gap {
        /// The last record before the gap.
        after: u64,
        /// The first record after the gap.
        oldest: u64,
    },
    /// The end of the feed, with the reason `session_ended`, `forbidden`, or `complete`.
    End {
        /// The reason.
        reason: String,
    },
}

/// An event of a [`NamedEvents`] feed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum NamedEvent {
    /// A record of [`Events::described`].
    Described(Box<DescribedRecord>),
    /// A record of [`Events::ocsf`].
    Ocsf(serde_json::Value),
    /// A reset, a gap or the end.
    Other(Event),
}

/// An event feed whose records have names.
#[derive(Debug)]
#[must_use = "a feed connects when its next event is asked for"]
pub struct NamedEvents(Events);

/// An event feed. If its node fails, the feed continues at another one without losing events.
#[must_use = "a feed connects when its next event is asked for"]
pub struct Events {
    client: Client,
    proof: Proof,
    target: Target,
    after: Option<String>,
    response: Option<Response>,
    /// Received text that was not returned yet.
    text: BytesMut,
    is_over: bool,
}

/// Nodes send data at least every 15 s, so a connection without data for this long is dead.
const SILENCE: Duration = Duration::from_secs(40);
/// Pause before a new connection.
const PAUSE: Duration = Duration::from_millis(200);

impl Audit {
    /// Follows the audit log of actions.
    pub fn follow(&self, query: &EventQuery) -> Events {
        Events::new(&self.0.client, self.0.proof.clone(), self.0.below("events"), query)
    }

    /// Follows the denied sign-ins. They have their own ids.
    pub fn follow_denials(&self, query: &EventQuery) -> Events {
        let target = self.0.below("events").query("trail", Some("denials"));
        Events::new(&self.0.client, self.0.proof.clone(), target, query)
    }
}

impl Client {
    /// Follows the audit log of the cluster itself.
    pub fn cluster_events(&self, operator_token: impl Into<Secret<String>>, query: &EventQuery) -> Events {
        Events::new(self, Proof::Token(operator_token.into()), Target::new("/v1/cluster/events"), query)
    }
}

impl fmt::Debug for Events {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Events").field("last_id", &self.after).finish_non_exhaustive()
    }
}

impl Events {
    fn new(client: &Client, proof: Proof, target: Target, query: &EventQuery) -> Self {
        let target = target
            .query("action", query.action.as_ref())
            .query("target", query.target.as_ref())
            .query("by", query.by.as_ref())
            .query("success", query.success)
            .query("about", query.about.as_ref())
            .query("address", query.address.as_ref())
            .query("until", query.until);
        Self {
            client: client.clone(),
            proof,
            target,
            after: query.after.clone(),
            response: None,
            text: BytesMut::new(),
            is_over: false,
        }
    }

    /// The same feed with a sentence and names in each record.
    pub fn described(self) -> NamedEvents {
        self.reopen_with("describe", "true")
    }

    /// The same feed with OCSF events.
    pub fn ocsf(self) -> NamedEvents {
        self.reopen_with("format", "ocsf")
    }

    fn reopen_with(self, name: &'static str, value: &str) -> NamedEvents {
        let target = self.target.query(name, Some(value));
        NamedEvents(Self { target, response: None, text: BytesMut::new(), ..self })
    }

    /// The id of the last event. Store it to continue there after a restart of the program.
    #[must_use]
    pub fn last_id(&self) -> Option<&str> {
        self.after.as_deref()
    }

    /// Waits for the next event. Returns `None` after [`Event::End`].
    ///
    /// # Errors
    /// When no node can be reached, or the feed is refused. Call it again to continue.
    pub async fn next(&mut self) -> Result<Option<Event>, Error> {
        Ok(self.next_named().await?.and_then(|event| match event {
            NamedEvent::Described(described) => Some(Event::Record(Box::new(described.record))),
            NamedEvent::Other(other) => Some(other),
            // This feed has not asked for them.
            NamedEvent::Ocsf(_) => None,
        }))
    }

    async fn next_named(&mut self) -> Result<Option<NamedEvent>, Error> {
        loop {
            while let Some(end) = self.text.windows(2).position(|pair| pair == b"\n\n") {
                let lines = self.text.split_to(end + 2);
                if let Some(event) = self.read(&String::from_utf8_lossy(&lines))? {
                    return Ok(Some(event));
                }
            }
            if self.is_over {
                return Ok(None);
            }
            let Some(response) = &mut self.response else {
                self.response = Some(self.connect().await?);
                continue;
            };
            if let Ok(Ok(Some(bytes))) = timeout(SILENCE, response.chunk()).await {
                self.text.extend_from_slice(&bytes);
            } else {
                // The node was stopped or can no longer be reached.
                self.response = None;
                self.text.clear();
                sleep(PAUSE).await;
            }
        }
    }

    async fn connect(&self) -> Result<Response, Error> {
        stream(&self.client, &self.proof, self.target.clone().query("after", self.after.as_ref())).await
    }

    /// Reads the lines of one event. An event without data only changes the last id.
    fn read(&mut self, lines: &str) -> Result<Option<NamedEvent>, Error> {
        #[derive(Deserialize)]
        struct Gap {
            after: u64,
            oldest: u64,
        }
        #[derive(Deserialize)]
        struct End {
            reason: String,
        }
        let (mut name, mut data) = ("", "");
        for line in lines.lines() {
            match line.split_once(": ") {
                Some(("id", id)) => self.after = Some(id.to_owned()),
                Some(("event", text)) => name = text,
                Some(("data", text)) => data = text,
                Some(_) | None => {}
            }
        }
        Ok(match name {
            "" if !data.is_empty() => Some(NamedEvent::Described(Box::new(parsed(data)?))),
            "ocsf" => Some(NamedEvent::Ocsf(parsed(data)?)),
            "reset" => Some(NamedEvent::Other(Event::Reset)),
            "gap" => {
                let Gap { after, oldest } = parsed(data)?;
                Some(NamedEvent::Other(Event::Gap { after, oldest }))
            }
            "end" => {
                self.is_over = true;
                let End { reason } = parsed(data)?;
                Some(NamedEvent::Other(Event::End { reason }))
            }
            // A keep-alive, or an event of a later version.
            _ => None,
        })
    }
}

impl NamedEvents {
    /// See [`Events::last_id`].
    #[must_use]
    pub fn last_id(&self) -> Option<&str> {
        self.0.last_id()
    }

    /// Waits for the next event. Returns `None` after [`Event::End`].
    ///
    /// # Errors
    /// As [`Events::next`].
    pub async fn next(&mut self) -> Result<Option<NamedEvent>, Error> {
        self.0.next_named().await
    }
}

fn parsed<T: DeserializeOwned>(data: &str) -> Result<T, Error> {
    serde_json::from_str(data).map_err(|error| {
        let reason = format!("an event is not of the expected shape, at column {}", error.column());
        Error::BadAnswer { status: 200, reason }
    })
}
