//! The texts of an organization's pages. They exist only in English.
//!
//! Their readers are the customers of a product, who do not know Conclave: no text names it, or its accounts, bindings,
//! directories and permissions. Words in braces are placeholders, and a list of steps has one on each line.

/// Declares the fields of [`Texts`] together with their English values.
macro_rules! texts {
    ($($name:ident: $english:literal,)*) => {
        pub(super) struct Texts {
            $(pub(super) $name: &'static str,)*
        }

        pub(super) static ENGLISH: Texts = Texts { $($name: $english,)* };
    };
}

texts! {
    tag: "en",

    // The frame
    breadcrumb: "Breadcrumb",
    organizations: "Organizations",
    one_member: "1 member",
    many_members: "{count} members",
    back_to: "Back to {name}",
    members: "Members",
    domains: "Domains",
    sso: "SSO",
    scim: "SCIM",
    audit: "Audit log",
    settings: "Settings",
    cancel: "Cancel",
    done: "Done",
    edit: "Edit",
    manage: "Manage",
    next: "Next",
    remove: "Remove",
    revoke: "Revoke",
    save: "Save changes",
    saved: "Your changes were saved.",
    expires: "Expires",
    active: "Active",
    choose_one: "Choose one of these.",
    changed_meanwhile: "Someone else has changed these settings in the meantime. Save again to replace their changes.",
    still_applying: "The previous change is still being applied. Try again in a moment.",
    limit_reached: "You have reached a limit of this organization. Remove what you no longer need, or contact support.",

    // What an organization requires of its administrators
    needs_mfa: "{name} requires two-step verification",
    needs_passkey: "{name} requires a passkey",
    needs_factor_hint: "Sign in again with it to manage this organization. If you have not set it up, do that first.",
    needs_sso: "{name} requires SSO",
    needs_sso_hint: "Sign in with SSO to manage this organization.",
    sign_in_again: "Sign in again",
    set_it_up: "Set it up",

    // Members
    get_started: "Get started",
    step_invite: "Invite your team",
    step_invite_hint: "By email, with their roles",
    step_domain: "Verify a domain",
    step_domain_hint: "With a DNS record",
    step_sso: "Connect SSO",
    step_sso_hint: "With your identity provider",
    step_scim: "Sync members",
    step_scim_hint: "Automatically, with SCIM",
    member: "Member",
    ends: "Membership ends",
    you: "(you)",
    role: "Role",
    roles: "Roles",
    no_roles: "No roles",
    no_roles_offered: "There are no roles to choose from.",
    roles_from_groups: "This member also has the roles of their groups. You set those under SCIM.",
    role_not_offered: "One of these roles is no longer available. Choose again.",
    administrator: "Administrator",
    administrator_hint: "Administrators manage members, domains, SSO and the settings of this organization.",
    search_members: "Search members",
    no_matches: "No matching members",
    clear_search: "Clear search",
    no_members: "No members yet",
    no_members_hint: "Invite an administrator, who can then invite the rest of the team.",
    add_member: "Add existing user",
    member_login: "Username or email address",
    add_member_hint: "The user becomes a member at once, without an invitation.",
    no_such_user: "No user has this username or email address.",
    already_member: "This user is a member already.",
    member_added: "{name} is now a member.",
    remove_member: "Remove member",
    remove_title: "Remove {name}?",
    remove_member_hint: "They lose access to this organization at once. To come back, they need a new invitation.",
    was_removed: "{name} was removed.",
    last_administrator: "An organization needs an administrator. Make another member an administrator first.",

    // Invitations
    invite: "Invite people",
    invite_emails: "Email addresses",
    invite_emails_hint: "One per line. Each person gets an email with a link to join.",
    bad_email: "{name} is not an email address.",
    enter_email: "Enter an email address.",
    send_invitations: "Send invitations",
    invitation_sent: "The invitation was sent.",
    invitations_sent: "{count} invitations were sent.",
    too_many_invitations: "No more invitations can be sent now. Try fewer addresses, or again tomorrow.",
    no_email_server: "Emails cannot be sent at the moment. Contact support.",
    invitations: "Pending invitations",
    invitation_revoked: "The invitation was revoked.",

    // Domains
    no_domains: "No domains yet",
    no_domains_hint: "Prove that you own the domain of your email addresses. SSO and SCIM work only for addresses at a verified domain.",
    domain: "Domain",
    domain_hint: "The part after the @, such as example.com. Add each subdomain separately.",
    bad_domain: "Enter a domain such as example.com.",
    add_domain: "Add domain",
    domain_added: "{name} was added. Publish its TXT record, then verify it.",
    verified: "Verified",
    not_verified: "Not verified",
    record_gone: "Record missing",
    suspended: "Suspended",
    record: "TXT record",
    record_name: "Name",
    record_value: "Value",
    publish_record: "At your DNS provider, create a TXT record with this name and value.",
    keep_record: "Keep this record. It is checked regularly, and SSO and SCIM stop without it.",
    renew_record: "The last check did not find its TXT record. Publish it again, or SSO and SCIM stop for this domain within a week.",
    restore_record: "Its TXT record has disappeared, so SSO and SCIM have stopped for this domain. Publish the record again.",
    dns_delay: "DNS changes can take a few minutes to appear.",
    verify: "Verify",
    verify_without_dns: "Verify without DNS",
    domain_verified: "{name} is verified.",
    record_missing: "The record was not found. Check its name and value, and try again in a few minutes.",
    dns_unavailable: "The DNS did not respond. Try again in a moment.",
    domain_taken: "This domain is already verified for someone else. Contact support.",
    remove_domain: "Remove domain",
    remove_domain_hint: "People with an address at this domain can no longer sign in with SSO, or be synced with SCIM.",
    needs_domain: "Verify a domain first",

    // SSO
    sso_needs_domain: "With SSO, people sign in with their work identity. It applies to the email addresses at your verified domains.",
    choose_provider: "Choose your identity provider",
    choose_provider_hint: "People at your verified domains then sign in there, and become members at their first sign-in.",
    both_protocols: "OIDC or SAML",
    entra: "Microsoft Entra ID",
    okta: "Okta",
    google: "Google Workspace",
    other_provider: "Another provider",
    protocol: "Protocol",
    oidc: "OpenID Connect",
    saml: "SAML",
    connection: "Connection",
    connections: "Connections",
    no_connections: "SSO is not set up",
    add_connection: "Add another connection",
    connect_title: "Connect {name}",
    connect_other: "Connect your identity provider",
    steps_at_provider: "At your identity provider",
    redirect_uri: "Redirect URI",
    entity_id: "Entity ID",
    acs_url: "ACS URL",
    connection_name: "Name",
    connection_name_hint: "People see it when they sign in.",
    issuer: "Issuer URL",
    tenant: "Tenant ID",
    bad_tenant: "Enter the tenant ID from Overview. It has 36 characters.",
    client_id: "Client ID",
    client_secret: "Client secret",
    client_secret_hint: "It is stored encrypted and never shown.",
    unchanged: "Unchanged",
    metadata_url: "Metadata URL",
    metadata_url_hint: "It is read daily for new certificates.",
    metadata_file: "Or upload the metadata",
    metadata_file_hint: "The XML file from your identity provider.",
    metadata_missing: "Enter the metadata URL, or upload the metadata.",
    subject: "User ID attribute",
    subject_hint: "Optional. It must never pass to another person, and cannot be changed later. The default is the NameID.",
    sso_url: "SSO URL",
    trust_mfa: "Trust its MFA",
    trust_mfa_hint: "If your provider reports MFA, people are not asked for a second step here.",
    create_members: "Add members automatically",
    create_members_hint: "People become members at their first sign-in. Otherwise they need an invitation, or SCIM.",
    connect: "Connect",
    connected: "{name} is connected. Now test a sign-in.",
    connection_raced: "Someone has just added another connection. Go back to SSO, and start again.",
    edit_connection: "Edit connection",
    values_to_paste: "Values for your identity provider",
    disabled: "Disabled",
    recent_failure: "Recent failure",
    last_failure: "A sign-in failed",
    mismatch: "Expected {expected}, but received {received}.",
    test_sign_in: "Test sign-in",
    test_hint: "A test takes you to your provider and back. You stay signed in as you are.",
    test_passed: "The test sign-in worked.",
    test_failed: "The test sign-in failed. Check the settings on both sides, and try again.",
    test_canceled: "The test sign-in was canceled at your provider.",
    test_denied: "Your provider responded, but sent no email address at one of your verified domains.",
    enable: "Enable",
    disable: "Disable",
    disabled_hint: "Nobody can sign in through this connection.",
    disable_title: "Disable {name}?",
    disable_hint: "Everyone who signed in through it is signed out at once. People who have no other way to sign in are locked out.",
    delete_connection: "Delete connection",
    delete_title: "Delete {name}?",
    was_deleted: "{name} was deleted.",
    sso_lock_out: "SSO is required, and would no longer work. Stop requiring SSO first.",
    mapping: "Roles from groups",
    mapping_hint: "Each sign-in gives people the roles of their groups at your provider, and removes those that no longer apply",
    groups_claim: "Claim or attribute with the groups",
    group: "Name or ID",
    groups: "Groups",
    bad_group: "A claim or a group has at most 200 characters.",
    repeated_group: "{name} can have only one role.",
    save_mapping: "Save roles",
    require_sso: "Require SSO",
    require_sso_hint: "Members at your domains can open this organization only through SSO.",
    require_sso_proof: "To turn it on, first sign in with SSO yourself, so that you cannot lock yourself out.",
    stop_requiring_sso: "Stop requiring SSO",
    sign_in_with_sso: "Sign in with SSO",
    sso_required: "SSO is now required.",
    sso_optional: "SSO is no longer required.",
    on: "On",
    off: "Off",

    // Steps at identity providers
    entra_oidc: "In the Microsoft Entra admin center, open App registrations and select New registration.\n\
        Choose the platform Web, and enter the redirect URI below.\n\
        Under Token configuration, add the optional claims `email`, `xms_edov`, `given_name`, `family_name`, `auth_time` and `amr` \
        to the ID token. For roles from groups, add a groups claim too.\n\
        Under Certificates & secrets, create a client secret.\n\
        Copy its value into the form, with the tenant ID and the client ID from Overview.",
    entra_saml: "In the Microsoft Entra admin center, open Enterprise applications and create your own application.\n\
        Under Single sign-on, choose SAML. Enter the entity ID below as Identifier, and the ACS URL as Reply URL.\n\
        Under Users and groups, assign the people who may sign in.\n\
        Copy the App Federation Metadata Url into the form.",
    okta_oidc: "In the Okta Admin Console, open Applications and select Create App Integration.\n\
        Choose OIDC and Web Application, and enter the redirect URI below as Sign-in redirect URI.\n\
        Under Assignments, choose the people who may sign in.\n\
        Copy the client ID and the client secret into the form. The issuer URL is your Okta URL, such as `https://example.okta.com`.",
    okta_saml: "In the Okta Admin Console, open Applications, select Create App Integration, and choose SAML 2.0.\n\
        Enter the ACS URL below as Single sign-on URL, and the entity ID as Audience URI.\n\
        Add the attribute statements `email`, `given_name` and `family_name`, and `id` with the value `user.id`.\n\
        Under Assignments, choose the people who may sign in.\n\
        Copy the metadata URL from the tab Sign On into the form.",
    google_oidc: "In the Google Cloud console, open Google Auth Platform, and set the audience to Internal.\n\
        Create a client of the type Web application, with the redirect URI below.\n\
        Copy its client ID and client secret into the form. Google sends groups only with SAML.",
    google_saml: "In the Google Admin console, open Web and mobile apps, and add a custom SAML app.\n\
        Download its metadata, and upload the file in the form.\n\
        Enter the ACS URL and the entity ID below.\n\
        Map the primary email to `email`, the first name to `given_name` and the last name to `family_name`.\n\
        Under User access, turn the app on for the people who may sign in.",
    other_oidc: "Create a confidential client for the authorization code flow, with the redirect URI below.\n\
        Allow the scopes `openid`, `email` and `profile`.\n\
        Copy the issuer URL, the client ID and the client secret into the form.",
    other_saml: "Create a SAML application with the entity ID and the ACS URL below.\n\
        Have it send a persistent NameID, and the attributes `email`, `given_name` and `family_name`.\n\
        Copy its metadata URL into the form, or upload its metadata.",
    entra_scim: "Under Enterprise applications, open or create your own application.\n\
        Under Provisioning, enter the SCIM URL as Tenant URL, and the key as Secret Token.\n\
        Assign users and groups, and start provisioning.",
    okta_scim: "From the app catalog, add SCIM 2.0 Test App (OAuth Bearer Token).\n\
        Under Provisioning, configure the API integration with the SCIM URL and the key.\n\
        Under To App, enable Create Users, Update User Attributes and Deactivate Users.\n\
        Assign users, and select groups under Push Groups.",

    // SCIM
    no_scim: "Sync members automatically",
    no_scim_hint: "With SCIM, your identity provider adds people when they join your company, and removes them when they leave.",
    scim_needs_domain: "It requires a verified domain.",
    set_up_scim: "Set up SCIM",
    second_scim: "SCIM 2",
    scim_url: "SCIM URL",
    key: "Key",
    copy_key_title: "Copy the SCIM URL and key",
    copy_key: "Copy the key now. It is not shown again. Whoever has it can add and remove members.",
    no_requests: "No requests yet",
    last_request: "Last request",
    last_error: "Last error",
    no_key: "No valid key",
    key_expires_soon: "Key expires soon",
    key_created: "Key created",
    create_key: "Create key",
    rotate_hint: "To rotate a key, create a new one, enter it at your provider, and revoke the old one.",
    revoke_key_title: "Revoke this key?",
    revoke_key_hint: "Requests with it are rejected at once. If your provider still uses it, people who leave keep their access.",
    key_revoked: "The key was revoked.",
    delete_scim: "Delete SCIM connection",
    delete_scim_hint: "Its keys are revoked at once. People who leave your company then keep their access until you remove them.",
    scim_groups_hint: "Members of a group get its roles",
    no_groups: "Groups appear here when your provider sends them.",

    // The audit log
    no_events: "No events yet",
    no_recent_events: "No events in this period",
    no_events_hint: "Changes to members, domains, SSO and SCIM appear here.",
    older: "Older events",
    full_log: "View with the names of staff",

    // Settings
    name: "Name",
    name_hint: "Members see it when they sign in, and in invitations.",
    bad_name: "Enter a name of at most 200 characters.",
    require: "Two-step verification",
    require_hint: "Members, and administrators too, must meet this to open the organization.",
    require_nothing: "Optional",
    require_mfa: "Required",
    require_passkey: "Passkey required",
}
