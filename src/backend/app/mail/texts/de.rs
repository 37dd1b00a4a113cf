//! German.

use super::{Texts, Words};

pub(super) static TEXTS: Texts = Texts {
    tag: "de",
    months: [
        "Januar",
        "Februar",
        "März",
        "April",
        "Mai",
        "Juni",
        "Juli",
        "August",
        "September",
        "Oktober",
        "November",
        "Dezember",
    ],
    moment: "{{day}}. {{month}} {{year}} um {{time}} Uhr (UTC)",

    new_password: Words {
        subject: "Neues Passwort für {{site}} wählen",
        before: &[
            "Jemand möchte ein neues Passwort für Ihr Konto bei {{site}}. Wenn Sie das waren, wählen Sie jetzt eines.",
        ],
        button: "Neues Passwort wählen",
        after: &["Wenn Sie das nicht waren, müssen Sie nichts tun. Ihr Passwort bleibt, wie es ist."],
    },
    password_gone: Words {
        subject: "Neues Passwort für {{site}} wählen",
        before: &[
            "Ihr Konto bei {{site}} hat wieder diese E-Mail-Adresse, und das bisherige Passwort gilt nicht mehr. Wählen Sie jetzt ein neues.",
        ],
        button: "Neues Passwort wählen",
        after: &["Wenn Sie davon nichts wissen, wenden Sie sich an einen Administrator von {{site}}."],
    },
    password_demanded: Words {
        subject: "Neues Passwort für {{site}} wählen",
        before: &[
            "Ein Administrator von {{site}} verlangt, dass Sie ein neues Passwort wählen. Ihr bisheriges Passwort gilt nicht mehr.",
        ],
        button: "Neues Passwort wählen",
        after: &[
            "Wenn der Link abgelaufen ist, öffnen Sie die Anmeldeseite und wählen Sie „Passwort vergessen?“, um einen neuen zu bekommen.",
        ],
    },
    confirm_address: Words {
        subject: "E-Mail-Adresse für {{site}} bestätigen",
        before: &[
            "Sie haben bei {{site}} {{address}} als Ihre E-Mail-Adresse angegeben. Bestätigen Sie, dass sie Ihnen gehört.",
        ],
        button: "Adresse bestätigen",
        after: &[
            "Wenn Sie davon nichts wissen, müssen Sie nichts tun. Die Adresse wird dann nicht verwendet.",
        ],
    },
    invitation: Words {
        subject: "Ihre Einladung zu {{site}}",
        before: &[
            "Sie sind zu {{site}} eingeladen. Nehmen Sie die Einladung an und wählen Sie ein Passwort. Danach können Sie sich mit dieser E-Mail-Adresse anmelden.",
        ],
        button: "Einladung annehmen",
        after: &["Wenn Sie {{site}} nicht kennen, müssen Sie nichts tun."],
    },
    registration: Words {
        subject: "Registrierung bei {{site}} abschließen",
        before: &[
            "Jemand möchte sich bei {{site}} mit dieser E-Mail-Adresse registrieren. Wenn Sie das waren, geht es hier weiter.",
        ],
        button: "Weiter",
        after: &[
            "Wenn Sie das nicht waren, müssen Sie nichts tun. Ohne diese E-Mail kann sich niemand mit Ihrer Adresse registrieren.",
        ],
    },
    sign_in: Words {
        subject: "Ihr Code zum Anmelden bei {{site}}",
        before: &[
            "Jemand möchte sich bei {{site}} mit Ihrem Konto anmelden und hat am {{when}} einen Code angefordert. Wenn Sie das waren, geben Sie den Code auf der Seite ein, auf der Sie ihn angefordert haben.",
        ],
        button: "",
        after: &[
            "Wenn Sie das nicht waren, müssen Sie nichts tun. Sagen Sie den Code niemandem: Wer ihn hat, kann sich als Sie anmelden.",
        ],
    },
    step_up_code: Words {
        subject: "Ihr Code für die Bestätigung in zwei Schritten bei {{site}}",
        before: &[
            "Jemand ist bei {{site}} mit Ihrem Konto angemeldet, möchte die Bestätigung in zwei Schritten einrichten oder ändern und hat am {{when}} einen Code angefordert. Wenn Sie das waren, geben Sie den Code auf der Seite ein, auf der Sie ihn angefordert haben.",
        ],
        button: "",
        after: &[
            "Wenn Sie das nicht waren, kann jemand anderes Ihr Konto benutzen: Ändern Sie sofort Ihr Passwort. Sagen Sie den Code niemandem: Wer ihn hat, kann Sie aussperren.",
        ],
    },
    address_changed: Words {
        subject: "Ihre E-Mail-Adresse bei {{site}} wurde geändert",
        before: &[
            "Diese E-Mail-Adresse wurde am {{when}} aus Ihrem Konto bei {{site}} entfernt. E-Mails kommen nicht mehr hierher.",
            "Wenn Sie das waren, müssen Sie nichts tun. Wenn Sie das nicht waren, machen Sie die Änderung sofort rückgängig.",
        ],
        button: "Änderung rückgängig machen",
        after: &[
            "Ihr Konto hat dann wieder diese Adresse, alle werden davon abgemeldet, und das Passwort gilt nicht mehr. Sie bekommen eine weitere E-Mail, um ein neues zu wählen.",
        ],
    },

    address_replaced: Words {
        subject: "Ihre E-Mail-Adresse bei {{site}} wurde geändert",
        before: &[
            "Ein Administrator hat diese E-Mail-Adresse am {{when}} aus Ihrem Konto bei {{site}} entfernt. E-Mails kommen nicht mehr hierher.",
            "Wenn Sie nicht wissen, warum, wenden Sie sich an einen Administrator von {{site}}.",
        ],
        button: "",
        after: &[],
    },
    unconfirmed_address_changed: Words {
        subject: "Ihre E-Mail-Adresse bei {{site}} wurde geändert",
        before: &[
            "Diese E-Mail-Adresse wurde am {{when}} aus einem Konto bei {{site}} entfernt. E-Mails kommen nicht mehr hierher.",
            "Wenn das Konto Ihnen gehört und Sie das nicht waren, wenden Sie sich an einen Administrator von {{site}}.",
        ],
        button: "",
        after: &[],
    },
    password_changed: Words {
        subject: "Ihr Passwort für {{site}} wurde geändert",
        before: &[
            "Das Passwort Ihres Kontos bei {{site}} wurde am {{when}} geändert.",
            "Wenn Sie das waren, müssen Sie nichts tun.",
            "Wenn Sie das nicht waren, kann jemand anders Ihr Konto benutzen. Öffnen Sie die Seite, auf der Sie sich anmelden, wählen Sie „Passwort vergessen?“ und legen Sie sofort ein neues fest. Sagen Sie es auch einem Administrator von {{site}}.",
        ],
        button: "",
        after: &[],
    },
    factor_added: Words {
        subject: "Neue Anmeldemöglichkeit für Ihr Konto bei {{site}}",
        before: &[
            "{{factor}} wurde am {{when}} zu Ihrem Konto bei {{site}} hinzugefügt.",
            "Wenn Sie das waren, müssen Sie nichts tun. Wenn Sie das nicht waren, kann jemand anders Ihr Konto benutzen: Ändern Sie sofort Ihr Passwort. Öffnen Sie danach „Bestätigung in zwei Schritten“ und entfernen Sie, was Sie nicht kennen.",
        ],
        button: "Passwort ändern",
        after: &[],
    },
    factor_removed: Words {
        subject: "Eine Anmeldemöglichkeit für Ihr Konto bei {{site}} wurde entfernt",
        before: &[
            "{{factor}} wurde am {{when}} aus Ihrem Konto bei {{site}} entfernt. Damit kann sich niemand mehr anmelden.",
            "Wenn Sie das waren, müssen Sie nichts tun. Wenn Sie das nicht waren, kann jemand anders Ihr Konto benutzen: Ändern Sie sofort Ihr Passwort.",
        ],
        button: "Passwort ändern",
        after: &[],
    },
    factors_reset: Words {
        subject: "Bestätigung in zwei Schritten für {{site}} ist deaktiviert",
        before: &[
            "Ein Administrator hat die Bestätigung in zwei Schritten für Ihr Konto bei {{site}} am {{when}} deaktiviert. Zum Anmelden reicht jetzt Ihr Passwort.",
            "Aktivieren Sie sie möglichst bald wieder. Wenn Sie nicht darum gebeten haben, sagen Sie es auch einem Administrator von {{site}}.",
        ],
        button: "Wieder aktivieren",
        after: &[],
    },
    new_recovery_codes: Words {
        subject: "Neue Wiederherstellungscodes für {{site}}",
        before: &[
            "Für Ihr Konto bei {{site}} wurden am {{when}} neue Wiederherstellungscodes erstellt. Die bisherigen gelten nicht mehr.",
            "Wenn Sie das waren, müssen Sie nichts tun. Wenn Sie das nicht waren, kann jemand anders Ihr Konto benutzen: Ändern Sie sofort Ihr Passwort und erstellen Sie danach neue Codes.",
        ],
        button: "Passwort ändern",
        after: &[],
    },
    recovery_code_used: Words {
        subject: "Ein Wiederherstellungscode für {{site}} wurde verwendet",
        before: &[
            "Jemand hat sich am {{when}} mit einem Wiederherstellungscode bei {{site}} mit Ihrem Konto angemeldet. Verbleibende Codes: {{left}}.",
            "Wenn Sie das waren, erstellen Sie neue Codes, bevor sie Ihnen ausgehen. Wenn Sie das nicht waren, kennt jemand Ihr Passwort und Ihre Codes: Ändern Sie sofort Ihr Passwort und erstellen Sie danach neue Codes.",
        ],
        button: "Passwort ändern",
        after: &[],
    },
    codes_locked: Words {
        subject: "Falsche Codes für Ihr Konto bei {{site}}",
        before: &[
            "Jemand hat am {{when}} Ihr Passwort für {{site}} oder einen Code aus Ihren E-Mails eingegeben, und danach mehrere falsche Codes. Niemand ist hineingekommen, und Codes werden eine Weile nicht angenommen.",
            "Wenn Sie das waren, versuchen Sie es später noch einmal. Wenn Sie das nicht waren, kennt jemand Ihr Passwort oder kann Ihre E-Mails lesen: Ändern Sie sofort Ihr Passwort, und auch das Ihres Postfachs.",
        ],
        button: "Passwort ändern",
        after: &[],
    },
    sign_in_locked: Words {
        subject: "Falsche Passwörter für Ihr Konto bei {{site}}",
        before: &[
            "Jemand hat für Ihr Konto bei {{site}} mehrere falsche Passwörter eingegeben, das letzte am {{when}}. Niemand ist hineingekommen, und das Anmelden ist eine Weile gesperrt.",
            "Wenn Sie das waren, versuchen Sie es später noch einmal. Wenn Sie Ihr Passwort vergessen haben, öffnen Sie die Seite, auf der Sie sich anmelden, und wählen Sie „Passwort vergessen?“.",
            "Wenn Sie das nicht waren, müssen Sie nichts tun: Ihr Passwort wurde nicht herausgefunden.",
        ],
        button: "",
        after: &[],
    },
    new_sign_in: Words {
        subject: "Neue Anmeldung mit Ihrem Konto bei {{site}}",
        before: &[
            "Jemand hat sich am {{when}} bei {{site}} mit Ihrem Konto angemeldet, von einem neuen Ort aus: {{place}}.",
            "Wenn Sie das waren, müssen Sie nichts tun. Wenn Sie das nicht waren, kennt jemand Ihr Passwort: Ändern Sie es sofort.",
        ],
        button: "Passwort ändern",
        after: &[],
    },
    webhook_fails: Words {
        subject: "Ein Webhook von {{site}} bekommt keine Antwort",
        before: &[
            "Seit gestern kann {{site}} einem Ihrer anderen Programme keine Ereignisse senden: Es antwortet nicht. Nichts geht verloren. Sobald das Programm antwortet, bekommt es alle Ereignisse.",
            "Wenn es 30 Tage lang nicht antwortet, bekommt es keine Ereignisse mehr.",
        ],
        button: "Webhooks öffnen",
        after: &[],
    },
    approval_requested: Words {
        subject: "Eine Registrierung bei {{site}} wartet auf Freigabe",
        before: &[
            "Jemand hat sich am {{when}} bei {{site}} registriert und kann sich erst anmelden, wenn ein Administrator das Konto freigibt.",
        ],
        button: "Registrierungen prüfen",
        after: &[
            "Wenn sich viele registrieren, bekommen Sie nicht jedes Mal eine E-Mail. Die Liste zeigt alle.",
        ],
    },
    approval_pending: Words {
        subject: "Ihr Konto bei {{site}} wartet auf Freigabe",
        before: &[
            "Sie haben sich bei {{site}} registriert, aber Ihr Konto ist noch nicht freigegeben. Bis dahin können Sie sich nicht anmelden und Ihr Passwort nicht ändern.",
            "Sie bekommen eine E-Mail, sobald Ihr Konto freigegeben ist.",
        ],
        button: "",
        after: &[],
    },
    approval_granted: Words {
        subject: "Ihr Konto bei {{site}} ist freigegeben",
        before: &[
            "Ein Administrator hat Ihr Konto bei {{site}} freigegeben. Sie können sich jetzt anmelden.",
        ],
        button: "Anmelden",
        after: &[],
    },
    approval_denied: Words {
        subject: "Ihre Registrierung bei {{site}} wurde abgelehnt",
        before: &[
            "Ein Administrator von {{site}} hat Ihre Registrierung abgelehnt. Sie können sich daher nicht anmelden.",
            "Wenn Sie das für einen Irrtum halten, fragen Sie einen Administrator von {{site}}.",
        ],
        button: "",
        after: &[],
    },

    test: Words {
        subject: "E-Mails von {{site}} kommen an",
        before: &[
            "Das ist ein Test vom {{when}}. Er ist angekommen, also kann {{site}} Ihnen E-Mails senden.",
        ],
        button: "",
        after: &[],
    },

    until: "Das geht einmal, bis zum {{until}}.",
    new_address: "Das Konto hat jetzt die Adresse {{now}}.",
    no_button: "Wenn die Schaltfläche nicht funktioniert, öffnen Sie diese Adresse in Ihrem Browser:",
    code: "Oder geben Sie diesen Code auf der Seite ein, auf der Sie Ihre Adresse angegeben haben. Er gilt {{minutes}} Minuten:",
    sign_in_code: "Er gilt einmal, für {{minutes}} Minuten:",
    factors: "Wenn Sie sich mit dem neuen Passwort anmelden, brauchen Sie wie bisher auch {{factors}}. Wenn Sie nichts davon haben, wenden Sie sich an einen Administrator von {{site}}.",
    still_good: "Diese Anmeldemöglichkeiten gelten weiterhin: {{names}}. Wenn Sie eine davon nicht kennen, melden Sie sich an, öffnen Sie „Bestätigung in zwei Schritten“ und entfernen Sie sie.",
    unnamed: "eine, deren Name wie eine Adresse aussieht",
    authenticator: "den Code aus Ihrer Authenticator-App",
    passkey: "Ihren Passkey",
    security_key: "Ihren Sicherheitsschlüssel",
    recovery_code: "einen Wiederherstellungscode",
    or: " oder ",
    quoted: "„{{name}}“",
    some_factor: "Eine Anmeldemöglichkeit",
    automatic: "{{site}} hat diese E-Mail automatisch gesendet.",
};
