//! Decides which theme a page or an email gets.

use std::collections::BTreeMap;

use super::{FileName, Style, Theme, ThemeName, find, key_below, of_account, of_client, read_file};
use crate::openid::brand::{Brand, Logo};
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::{AccountId, Label, Read, Rejection};

/// The theme of an application, then that of its account. Each value comes from the first that has it, else from the brand.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Look {
    pub first: Theme,
    pub fallback: Option<Theme>,
}

impl Look {
    /// `None` if neither the application nor the account has a theme.
    pub fn find(
        rows: &dyn Read,
        account: AccountId,
        client: Option<&ClientId>,
    ) -> Result<Option<Self>, Rejection> {
        let own = client.map(|client| of_client(rows, account, client)).transpose()?.flatten();
        let Some(name) = own.map_or_else(|| of_account(rows, account), |own| Ok(Some(own)))? else {
            return Ok(None);
        };
        Self::find_named(rows, account, &name)
    }

    /// That of an application with this theme.
    pub fn find_named(
        rows: &dyn Read,
        account: AccountId,
        name: &ThemeName,
    ) -> Result<Option<Self>, Rejection> {
        let Some(first) = find(rows, account, name)? else { return Ok(None) };
        let fallback = of_account(rows, account)?.filter(|other| other != name);
        let fallback = fallback.map(|other| find(rows, account, &other)).transpose()?.flatten();
        Ok(Some(Self { first: first.value, fallback: fallback.map(|row| row.value) }))
    }

    pub fn themes(&self) -> impl DoubleEndedIterator<Item = &Theme> {
        std::iter::once(&self.first).chain(&self.fallback)
    }

    pub fn pick<T>(&self, field: impl Fn(&Style) -> Option<T>) -> Option<T> {
        self.themes().find_map(|theme| field(&theme.style))
    }

    /// A file, with the theme that has it.
    pub fn pick_file(&self, field: impl Fn(&Style) -> &Option<FileName>) -> Option<(&Theme, &FileName)> {
        self.themes().find_map(|theme| Some((theme, field(&theme.style).as_ref()?)))
    }

    pub fn name(&self) -> Option<Label> {
        self.pick(|style| style.brand_name.clone())
    }

    pub fn find_with_css(&self) -> Option<&Theme> {
        self.themes().find(|theme| theme.css.is_some())
    }

    /// The texts that it changes in one language, by name.
    pub fn read_texts(
        &self,
        rows: &dyn Read,
        account: AccountId,
        language: &str,
    ) -> Result<BTreeMap<String, String>, Rejection> {
        let mut texts = BTreeMap::new();
        for theme in self.themes().rev().filter(|theme| theme.texts.is_some()) {
            let row = tables::THEME_TEXTS.get(rows, account, &key_below(&theme.name, language))?;
            texts.extend(row.map_or_default(|row| row.value));
        }
        Ok(texts)
    }

    /// The brand with this name, logo and color. `unnamed` is the name if neither has one.
    pub fn apply_to(
        &self,
        rows: &dyn Read,
        account: AccountId,
        brand: Option<Brand>,
        unnamed: Label,
    ) -> Result<Brand, Rejection> {
        let brand = brand.unwrap_or(Brand {
            name: unnamed,
            logo: None,
            color: None,
            help: None,
            privacy: None,
            terms: None,
        });
        let logo = match self.pick_file(|style| &style.logo) {
            Some((theme, file)) => Logo::for_brand(read_file(rows, account, &theme.name, file)?).ok(),
            None => brand.logo,
        };
        let color = self.pick(|style| style.color).or(brand.color);

        Ok(Brand { name: self.name().unwrap_or(brand.name), logo, color, ..brand })
    }
}
