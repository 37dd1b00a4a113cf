//! Writes texts as QR codes.

use std::fmt::Write;

use qrcode::{Color, EcLevel, QrCode};

use crate::secret::Secret;

/// The width of the light border that cameras need, in squares.
const BORDER: usize = 4;

/// Draws a text as an SVG image; `None` if the text is too long. The image is black on white even on a dark page, and
/// has no styles, because our pages do not allow them.
pub fn svg(text: &str) -> Option<Secret<String>> {
    let code = QrCode::with_error_correction_level(text, EcLevel::M).ok()?;
    let width = code.width();
    let side = width + 2 * BORDER;
    let mut svg = format!(
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 {side} {side}' shape-rendering='crispEdges'>\
         <path fill='#fff' d='M0 0h{side}v{side}H0z'/><path fill='#000' d='"
    );
    for (row, squares) in code.to_colors().chunks(width).enumerate() {
        let mut column = BORDER;
        for equal in squares.chunk_by(|one, next| one == next) {
            let length = equal.len();
            if equal.first() == Some(&Color::Dark) {
                // Writing into a `String` never fails.
                let _ = write!(svg, "M{column} {}h{length}v1h-{length}z", row + BORDER);
            }
            column += length;
        }
    }
    svg.push_str("'/></svg>");
    Some(Secret::new(svg))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The corner of every code: a black square of seven, with a white ring and a black core.
    #[test]
    fn rows_are_drawn_from_their_runs() {
        let image = svg("otpauth://totp/Acme:ann?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ").unwrap();
        let image = image.expose();
        for run in ["M4 4h7v1h-7z", "M4 5h1v1h-1zM10 5h1v1h-1z", "M4 6h1v1h-1zM6 6h3v1h-3zM10 6h1v1h-1z"] {
            assert!(image.contains(run), "{run} in {image}");
        }
        assert!(image.len() < 8_000 && !image.contains("style"), "{} bytes", image.len());
        assert!(svg(&"x".repeat(3_000)).is_none());
    }
}
