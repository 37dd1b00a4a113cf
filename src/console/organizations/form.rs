//! The form that all pages below a tab use, also to ask before a change.

use askama::Template;

use super::context::{Context, Frame};
use super::view::{Html, Tab};
use crate::api::Answer;
use crate::controls::Controls;

#[derive(Template)]
#[template(path = "form.html", config = "organizations/pages/askama.toml")]
pub(super) struct Form<'f> {
    frame: &'f Frame,
    pub(super) error: Option<String>,
    pub(super) text: &'static str,
    pub(super) controls: Option<Controls>,
    /// Fields that are no [`Controls`].
    pub(super) more: Vec<Html>,
    pub(super) hidden: Vec<(&'static str, String)>,
    pub(super) has_file: bool,
    /// The URL and the label of the link that removes what the form edits.
    pub(super) removal: Option<(String, &'static str)>,
    /// The URL of Cancel.
    pub(super) back: Option<String>,
    button: &'static str,
    is_destructive: bool,
}

/// What a page asks before a change that locks people out, or cannot be undone.
pub(super) struct Question {
    pub(super) tab: Tab,
    pub(super) title: String,
    pub(super) text: &'static str,
    pub(super) button: &'static str,
}

impl<'f> Form<'f> {
    pub(super) fn new(context: &'f Context<'_>, tab: Tab, button: &'static str) -> Self {
        Self {
            frame: &context.frame,
            error: None,
            text: "",
            controls: None,
            more: Vec::new(),
            hidden: Vec::new(),
            has_file: false,
            removal: None,
            back: Some(context.url(tab)),
            button,
            is_destructive: false,
        }
    }
}

impl Question {
    /// `error` says why the confirmed change was rejected.
    pub(super) fn show(&self, context: &Context<'_>, error: Option<String>) -> Answer {
        let form = Form {
            error,
            text: self.text,
            is_destructive: true,
            ..Form::new(context, self.tab, self.button)
        };
        context.show_below(self.tab, &self.title, form.error.is_some(), &form)
    }
}
