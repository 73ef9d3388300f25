//! Colours and text styles. The default palette is Okabe-Ito, which is colour-blind safe, and there
//! is also a greyscale palette. Colour is never the only cue: the glyphs or words differ too.

use std::borrow::Cow;

use ratatui::style::{Color, Style};
use ratatui::text::{Line, Span};

use super::words::{Localized, localized};

/// The terminal's colour depth.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Depth {
    /// 24-bit colours.
    True,
    /// The 256 colours of xterm.
    Indexed,
    /// The 16 ANSI colours.
    Sixteen,
    /// No colours, only bold, dim and reversed text.
    Mono,
}

impl Depth {
    /// Detects the terminal's colour depth from the values of `NO_COLOR`, `COLORTERM` and `TERM`.
    pub fn detect(no_color: Option<&str>, colorterm: Option<&str>, term: Option<&str>) -> Depth {
        if no_color.is_some_and(|v| !v.is_empty()) || term == Some("dumb") {
            return Depth::Mono;
        }
        match (colorterm, term) {
            (Some("truecolor" | "24bit"), _) => Depth::True,
            (_, Some(t)) if t.contains("direct") => Depth::True,
            (_, Some(t)) if t.contains("256color") => Depth::Indexed,
            _ => Depth::Sixteen,
        }
    }
}

/// A set of colours.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Palette {
    /// Seven colour-blind-safe hues.
    #[default]
    OkabeIto,
    /// White and greys.
    Brightness,
    /// Only the terminal's default colour, as with `NO_COLOR`.
    Plain,
}

impl Palette {
    pub const ALL: [Palette; 3] = [Palette::OkabeIto, Palette::Brightness, Palette::Plain];

    /// Returns the name used in `--palette` and `SLOTSCOPE_PALETTE`.
    pub fn name(self) -> &'static str {
        match self {
            Palette::OkabeIto => "okabe-ito",
            Palette::Brightness => "brightness",
            Palette::Plain => "plain",
        }
    }

    /// Returns a user-facing description of the palette.
    pub fn what(self) -> Localized {
        match self {
            Palette::OkabeIto => localized("colours: Okabe-Ito", "颜色：Okabe-Ito"),
            Palette::Brightness => {
                localized("colours: only brightness and glyphs", "颜色：只用明暗和字形，不用色相")
            }
            Palette::Plain => localized("colours: none", "颜色：无"),
        }
    }

    pub fn of(name: &str) -> Option<Palette> {
        Palette::ALL.into_iter().find(|p| p.name() == name)
    }
}

pub use crate::player::panels::Ink;

/// Glyphs for slot owners. Owner `i` gets glyph `i % 8` and, in the default palette, colour
/// `i % 6`, giving 24 distinct combinations.
pub const OWNER_GLYPHS: [char; 8] = ['■', '▤', '▦', '▥', '▧', '▨', '▩', '□'];

/// A palette combined with the terminal's colour depth.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Theme {
    pub depth: Depth,
    pub palette: Palette,
}

#[derive(Clone, Copy)]
struct Hue {
    rgb: (u8, u8, u8),
    indexed: u8,
    ansi: Color,
}

const ORANGE: Hue = Hue { rgb: (0xE6, 0x9F, 0x00), indexed: 214, ansi: Color::Yellow };
const SKY: Hue = Hue { rgb: (0x56, 0xB4, 0xE9), indexed: 74, ansi: Color::LightCyan };
const GREEN: Hue = Hue { rgb: (0x00, 0x9E, 0x73), indexed: 36, ansi: Color::Green };
const YELLOW: Hue = Hue { rgb: (0xF0, 0xE4, 0x42), indexed: 227, ansi: Color::LightYellow };
const BLUE: Hue = Hue { rgb: (0x00, 0x72, 0xB2), indexed: 32, ansi: Color::LightBlue };
const VERMILLION: Hue = Hue { rgb: (0xD5, 0x5E, 0x00), indexed: 166, ansi: Color::LightRed };
const PURPLE: Hue = Hue { rgb: (0xCC, 0x79, 0xA7), indexed: 175, ansi: Color::LightMagenta };
/// Colours of slot owners. Vermillion is reserved for failures.
const OWNERS: [Hue; 6] = [SKY, ORANGE, GREEN, PURPLE, BLUE, YELLOW];

// Three shades that are easy to distinguish on a dark background.
const BRIGHT: Hue = Hue { rgb: (0xFF, 0xFF, 0xFF), indexed: 231, ansi: Color::White };
const LIGHT: Hue = Hue { rgb: (0xB4, 0xB4, 0xB4), indexed: 249, ansi: Color::Gray };
const DARK: Hue = Hue { rgb: (0x80, 0x86, 0x8E), indexed: 245, ansi: Color::DarkGray };
const SHADES: [Hue; 3] = [BRIGHT, DARK, LIGHT];

impl Theme {
    pub fn new(depth: Depth) -> Theme {
        Theme { depth, palette: Palette::default() }
    }

    pub fn with(self, palette: Palette) -> Theme {
        Theme { palette, ..self }
    }

    /// Returns this theme switched to the next palette.
    pub fn next(self) -> Theme {
        self.with(Palette::ALL[(self.palette as usize + 1) % Palette::ALL.len()])
    }

    fn shows_colours(self) -> bool {
        self.depth != Depth::Mono && self.palette != Palette::Plain
    }

    /// Returns text with the style of `ink`.
    pub(super) fn span<'a>(self, text: impl Into<Cow<'a, str>>, ink: Ink) -> Span<'a> {
        Span::styled(text, self.style(ink))
    }

    /// Returns a line of text with the style of `ink`.
    pub(super) fn line<'a>(self, text: impl Into<Cow<'a, str>>, ink: Ink) -> Line<'a> {
        Line::styled(text, self.style(ink))
    }

    pub fn style(self, ink: Ink) -> Style {
        // The greyscale palette has no hues, so it shows problems as bright, underlined text.
        let grey = self.palette == Palette::Brightness;
        match ink {
            Ink::Text => Style::new(),
            Ink::Strong => Style::new().bold(),
            Ink::Faint if self.shows_colours() => self.hue(DARK),
            Ink::Faint => Style::new().dim(),
            Ink::Accent => self.hue(if grey { BRIGHT } else { SKY }).bold(),
            Ink::Good => self.hue(if grey { LIGHT } else { GREEN }),
            Ink::Warn if grey => self.hue(BRIGHT).underlined(),
            Ink::Warn => self.hue(ORANGE),
            Ink::Bad if grey => self.hue(BRIGHT).bold().underlined(),
            Ink::Bad => self.hue(VERMILLION).bold(),
            Ink::Paused if grey => self.hue(LIGHT).underlined(),
            Ink::Paused => self.hue(PURPLE),
            Ink::Voice => self.hue(if grey { BRIGHT } else { YELLOW }),
            Ink::Node(i) if grey => self.hue(SHADES[i % SHADES.len()]),
            Ink::Node(i) => self.hue(OWNERS[i % OWNERS.len()]),
        }
    }

    /// Returns the glyph that marks the slots owned by `node`.
    pub fn owner_glyph(self, node: usize) -> char {
        OWNER_GLYPHS[node % OWNER_GLYPHS.len()]
    }

    fn hue(self, hue: Hue) -> Style {
        let (r, g, b) = hue.rgb;
        match self.depth {
            _ if !self.shows_colours() => Style::new(),
            Depth::True => Style::new().fg(Color::Rgb(r, g, b)),
            Depth::Indexed => Style::new().fg(Color::Indexed(hue.indexed)),
            Depth::Sixteen => Style::new().fg(hue.ansi),
            Depth::Mono => Style::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_the_colours_of_the_terminal() {
        let d = Depth::detect;
        assert_eq!(d(Some("1"), Some("truecolor"), Some("xterm-256color")), Depth::Mono);
        assert_eq!(d(Some(""), Some("truecolor"), None), Depth::True);
        assert_eq!(d(None, None, Some("screen-256color")), Depth::Indexed);
        assert_eq!(d(None, None, Some("xterm")), Depth::Sixteen);
        assert_eq!(d(None, None, Some("dumb")), Depth::Mono);
    }

    #[test]
    fn a_terminal_with_sixteen_colours_gets_only_those() {
        let inks =
            (0..9).map(Ink::Node).chain([Ink::Faint, Ink::Bad, Ink::Warn, Ink::Good, Ink::Voice]);
        for ink in inks {
            let fg = Theme::new(Depth::Sixteen).style(ink).fg;
            assert!(!matches!(fg, Some(Color::Rgb(..) | Color::Indexed(_)) | None), "{ink:?}");
            assert_eq!(Theme::new(Depth::Mono).style(ink).fg, None, "{ink:?}");
        }
    }

    #[test]
    fn the_brightness_palette_consists_of_greys() {
        let inks =
            (0..9).map(Ink::Node).chain([Ink::Faint, Ink::Bad, Ink::Warn, Ink::Good, Ink::Paused]);
        for ink in inks {
            for depth in [Depth::True, Depth::Indexed, Depth::Sixteen] {
                let grey = match Theme::new(depth).with(Palette::Brightness).style(ink).fg {
                    Some(Color::Rgb(r, g, b)) => r.max(g).max(b) - r.min(g).min(b) < 16,
                    Some(Color::Indexed(i)) => i >= 231,
                    fg => matches!(fg, Some(Color::White | Color::Gray | Color::DarkGray)),
                };
                assert!(grey, "{ink:?} {depth:?}");
            }
            assert_eq!(Theme::new(Depth::True).with(Palette::Plain).style(ink).fg, None, "{ink:?}");
        }
    }

    #[test]
    fn states_differ_in_greys() {
        for depth in [Depth::True, Depth::Indexed, Depth::Sixteen] {
            let t = Theme::new(depth).with(Palette::Brightness);
            let all = [Ink::Good, Ink::Warn, Ink::Bad, Ink::Paused, Ink::Voice, Ink::Faint]
                .map(|i| t.style(i));
            for (i, a) in all.iter().enumerate() {
                assert!(!all[..i].contains(a), "{depth:?}: {i}");
            }
        }
    }

    #[test]
    fn palettes_have_names() {
        for p in Palette::ALL {
            assert_eq!(Palette::of(p.name()), Some(p));
        }
        assert_eq!(Palette::of("pastel"), None);
        let t = Theme::new(Depth::True);
        assert_eq!(t.next().next().next(), t);
    }

    #[test]
    fn neighbouring_owners_differ_in_colour_and_glyph() {
        let t = Theme::new(Depth::Sixteen);
        for i in 0..5 {
            for j in i + 1..6 {
                assert_ne!(t.style(Ink::Node(i)), t.style(Ink::Node(j)));
                assert_ne!(t.owner_glyph(i), t.owner_glyph(j));
            }
            let t = t.with(Palette::Brightness);
            assert_ne!(t.style(Ink::Node(i)), t.style(Ink::Node(i + 1)));
        }
    }
}
