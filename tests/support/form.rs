//! Reads the forms of a rendered page, and submits them as a browser does.

use crate::console::{Page, Visitor};
use crate::harness::{OPENID_BASE, World};

#[derive(Clone, Debug)]
pub struct Form {
    pub action: String,
    /// The names of all controls that a user can fill in, select or press.
    pub controls: Vec<String>,
    /// What a browser would send.
    pub values: Vec<(String, String)>,
}

impl Page {
    /// The forms that change something.
    pub fn forms(&self) -> Vec<Form> {
        let forms = self.text.split("<form").skip(1).map(|rest| rest.split("</form>").next().unwrap());
        let posted = forms.filter(|form| attribute(form, "method").as_deref() == Some("post"));
        posted.map(|form| Form::parse(form, self.path.split('?').next().unwrap())).collect()
    }

    /// The form whose URL ends with this.
    #[track_caller]
    pub fn form(&self, end: &str) -> Form {
        let found = self.forms().into_iter().find(|form| form.action.ends_with(end));
        found.unwrap_or_else(|| panic!("no form {end}: {}", self.text))
    }

    /// Presses the button of a confirmation.
    pub async fn confirm(self, visitor: &mut Visitor) -> Page {
        let page = self.says("Nothing has been changed yet.");
        page.form(&page.path).submit(visitor).await
    }
}

impl Visitor {
    /// Sends a form that changes somebody's access, and confirms the question that follows.
    pub async fn post_and_confirm(&mut self, path: &str, form: &[(&str, &str)]) -> Page {
        self.post(path, form).await.confirm(self).await
    }
}

impl Form {
    pub fn parse(html: &str, page: &str) -> Self {
        let action = attribute(html, "action").unwrap_or_else(|| page.to_owned());
        let mut form = Self { action, controls: Vec::new(), values: Vec::new() };
        let mut select = String::new();
        for element in html.split('<') {
            let (tag, content) = element.split_once('>').unwrap_or_default();
            let has = |flag: &str| tag.split(' ').any(|word| word == flag);
            let (kind, value) = (attribute(element, "type").unwrap_or_default(), attribute(element, "value"));
            if tag.starts_with("option") && has("selected") {
                form.values.push((select.clone(), value.clone().unwrap_or_default()));
            }
            let Some(name) = attribute(element, "name").filter(|_| !has("disabled")) else { continue };
            if kind != "hidden" {
                form.controls.push(name.clone());
            }
            if tag.starts_with("select") {
                select = name;
            } else if tag.starts_with("textarea") {
                form.values.push((name, unescape(content).replace('\n', "\r\n")));
            } else if tag.starts_with("input")
                && (has("checked") || !["checkbox", "radio"].contains(&kind.as_str()))
            {
                form.values.push((name, value.unwrap_or_default()));
            }
        }
        form
    }

    /// Types into controls. An empty text clears one, or turns it off.
    #[track_caller]
    pub fn with(mut self, changes: &[(&str, &str)]) -> Self {
        for (name, _) in changes {
            assert!(self.controls.iter().any(|control| control == name), "no {name} in {self:?}");
            self.values.retain(|(other, _)| other != name);
        }
        self.values.extend(changes.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        self
    }

    pub async fn submit(&self, visitor: &mut Visitor) -> Page {
        let values: Vec<_> =
            self.values.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        visitor.post(&self.action, &values).await
    }

    /// Sends the form with files, as `multipart/form-data`, and returns the status.
    pub async fn upload(&self, world: &World, visitor: &Visitor, files: &[(&str, &[u8])]) -> u16 {
        let mut body = Vec::new();
        for (name, text) in &self.values {
            let file = files.iter().find(|(field, _)| field == name).map(|(_, content)| *content);
            body.extend(
                format!("--b0undary\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n").bytes(),
            );
            body.extend(file.unwrap_or(text.as_bytes()));
            body.extend(b"\r\n");
        }
        body.extend(b"--b0undary--\r\n");

        let request = world.post(1, &self.action).header("cookie", &visitor.browser.cookies());
        let request = request.header("origin", OPENID_BASE);
        request.header("content-type", "multipart/form-data; boundary=b0undary").body(body).await.status
    }
}

/// An attribute of the tag at the start of the text.
fn attribute(html: &str, name: &str) -> Option<String> {
    let (_, rest) = html.split('>').next()?.split_once(&format!(" {name}=\""))?;
    rest.split('"').next().map(unescape)
}

pub fn unescape(text: &str) -> String {
    let entities =
        [("&#34;", "\""), ("&#39;", "'"), ("&#60;", "<"), ("&#62;", ">"), ("&#38;", "&"), ("&amp;", "&")];
    entities.iter().fold(text.to_owned(), |text, (entity, character)| text.replace(entity, character))
}
