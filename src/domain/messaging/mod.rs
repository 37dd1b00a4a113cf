//! What Conclave sends: emails, text messages and webhooks, with their queues. The backend does the sending.

pub mod mail;
pub mod sms;
pub mod webhook;
