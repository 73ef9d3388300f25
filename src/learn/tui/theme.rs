//! Colours and text styles. The default palette is Okabe-Ito, which is colour-blind safe, and there
//! is also a greyscale palette. Colour is never the only cue: the glyphs or words differ too.
//!
//! Screens are drawn for a dark background. `Background` adapts them to the terminal's.

use std::borrow::Cow;

use ratatui::buffer::Buffer;
use ratatui::style::{Color, Style};
use ratatui::text::{Line, Span};

pub use crate::player::ink::Ink;
use crate::player::stage::Tone;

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
    #[doc(hidden)]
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

    pub fn of(name: &str) -> Option<Palette> {
        Palette::ALL.into_iter().find(|p| p.name() == name)
    }
}

/// Returns the ink for whole sentences. The narrator's colour is kept for what it points at.
pub(super) fn prose(ink: Ink) -> Ink {
    if ink == Ink::Voice { Ink::Text } else { ink }
}

/// A palette combined with the terminal's colour depth.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Theme {
    pub depth: Depth,
    pub palette: Palette,
}

/// A colour at each depth.
#[derive(Clone, Copy)]
struct ThemeTone {
    rgb: u32,
    indexed: u8,
    ansi: Color,
}

impl ThemeTone {
    fn at(self, depth: Depth) -> Color {
        match depth {
            Depth::True => Color::from_u32(self.rgb),
            Depth::Indexed => Color::Indexed(self.indexed),
            Depth::Sixteen => self.ansi,
            Depth::Mono => Color::Reset,
        }
    }
}

const fn tone(rgb: u32, indexed: u8, ansi: Color) -> ThemeTone {
    ThemeTone { rgb, indexed, ansi }
}

/// A colour for each background. Both have a contrast of at least 4.5 to 1.
#[derive(Clone, Copy)]
struct Hue {
    on_dark: ThemeTone,
    on_light: ThemeTone,
}

const fn hue(on_dark: ThemeTone, on_light: ThemeTone) -> Hue {
    Hue { on_dark, on_light }
}

const fn ground(on_dark: (u32, u8), on_light: (u32, u8)) -> Hue {
    hue(tone(on_dark.0, on_dark.1, Color::Reset), tone(on_light.0, on_light.1, Color::Reset))
}

// The yellows among the 16 colours cannot be read on white.
const ORANGE: Hue = hue(tone(0xE69F00, 214, Color::Yellow), tone(0x8F5C00, 94, Color::Magenta));
const SKY: Hue = hue(tone(0x56B4E9, 74, Color::LightCyan), tone(0x0A6CA6, 25, Color::Blue));
const GREEN: Hue = hue(tone(0x1FB98A, 36, Color::Green), tone(0x007555, 22, Color::Green));
const YELLOW: Hue = hue(tone(0xF0E442, 227, Color::LightYellow), tone(0x6B6400, 58, Color::Black));
const VIOLET: Hue =
    hue(tone(0x9A8CFF, 141, Color::LightBlue), tone(0x4B36B8, 55, Color::LightBlue));
const VERMILLION: Hue = hue(tone(0xFF7A4D, 209, Color::LightRed), tone(0xC03000, 124, Color::Red));
const PURPLE: Hue =
    hue(tone(0xCC79A7, 175, Color::LightMagenta), tone(0xA03F78, 126, Color::LightMagenta));

// Three shades that are easy to tell apart.
const STRONG: Hue = hue(tone(0xFFFFFF, 231, Color::White), tone(0x000000, 16, Color::Black));
const MEDIUM: Hue = hue(tone(0xB4B4B4, 249, Color::Gray), tone(0x444444, 238, Color::Black));
const WEAK: Hue = hue(tone(0x8E939B, 246, Color::DarkGray), tone(0x62686F, 241, Color::DarkGray));
const SHADES: [Hue; 3] = [STRONG, WEAK, MEDIUM];

/// Colours of slot owners. Orange and vermillion are reserved for trouble.
const OWNERS: [Hue; 6] = [SKY, GREEN, PURPLE, YELLOW, VIOLET, MEDIUM];
/// The grounds of cards and columns, and of bars. A terminal with 16 colours has none that are
/// faint enough.
const PANEL: Hue = hue(tone(0x23272F, 235, Color::Reset), tone(0xEFF1F4, 255, Color::Reset));
const BARS: [Hue; 2] = [
    hue(tone(0x3A3F48, 237, Color::Reset), tone(0xDADEE4, 253, Color::Reset)),
    hue(tone(0x525860, 240, Color::Reset), tone(0xBFC5CE, 250, Color::Reset)),
];
/// The grounds of bands, in two shades that keep neighbouring lanes apart.
const CALM_BAND: [Hue; 2] = [PANEL, ground((0x1D2127, 234), (0xF7F8FA, 231))];
const ACTIVE_BAND: [Hue; 2] =
    [ground((0x383D46, 237), (0xDADEE4, 253)), ground((0x2C3139, 236), (0xE6E9ED, 254))];
const DOUBT_BAND: [Hue; 2] =
    [ground((0x423618, 238), (0xFCEFC7, 230)), ground((0x332B17, 238), (0xFEF7E0, 230))];
const HARM_BAND: [Hue; 2] =
    [ground((0x4A2A22, 52), (0xFDE3DA, 224)), ground((0x39231F, 52), (0xFEEFE9, 224))];
const GROUNDS: [[Hue; 2]; 5] = [BARS, CALM_BAND, ACTIVE_BAND, DOUBT_BAND, HARM_BAND];
const INKS: [Hue; 10] =
    [ORANGE, SKY, GREEN, YELLOW, VIOLET, VERMILLION, PURPLE, STRONG, MEDIUM, WEAK];

/// The background and the text of a screen that paints its own.
const PAINTED_GROUND: ThemeTone = tone(0x16191D, 233, Color::Black);
const PAINTED_TEXT: ThemeTone = tone(0xD8DCE2, 253, Color::Gray);

/// What is known of the terminal's background.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Background {
    Dark,
    Light,
    /// The screen paints a dark background of its own.
    Unknown,
}

impl Background {
    /// Changes the colours of a finished screen so that they can be read on this background.
    pub fn adapt(self, theme: Theme, buffer: &mut Buffer) {
        if self == Background::Dark || !theme.shows_colours() {
            return;
        }
        let depth = theme.depth;
        for cell in &mut buffer.content {
            if self == Background::Light {
                cell.fg = on_light(cell.fg, &INKS, depth);
                cell.bg = on_light(cell.bg, GROUNDS.as_flattened(), depth);
            } else {
                if cell.bg == Color::Reset {
                    cell.bg = PAINTED_GROUND.at(depth);
                }
                if cell.fg == Color::Reset {
                    cell.fg = PAINTED_TEXT.at(depth);
                }
            }
        }
    }
}

fn on_light(colour: Color, hues: &[Hue], depth: Depth) -> Color {
    let hue = hues.iter().find(|hue| hue.on_dark.at(depth) == colour);
    hue.map_or(colour, |hue| hue.on_light.at(depth))
}

impl Theme {
    pub fn new(depth: Depth) -> Theme {
        Theme { depth, palette: Palette::default() }
    }

    pub fn with(self, palette: Palette) -> Theme {
        Theme { palette, ..self }
    }

    fn shows_colours(self) -> bool {
        self.depth != Depth::Mono && self.palette != Palette::Plain
    }

    /// Whether neighbouring shards can be told apart by their colour.
    pub(super) fn shows_hues(self) -> bool {
        self.shows_colours() && self.palette != Palette::Brightness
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
            Ink::Faint if self.shows_colours() => self.hue(WEAK),
            Ink::Faint => Style::new().dim(),
            Ink::Accent => self.hue(if grey { STRONG } else { SKY }).bold(),
            Ink::Good => self.hue(if grey { MEDIUM } else { GREEN }),
            Ink::Warn if grey => self.hue(STRONG).underlined(),
            Ink::Warn => self.hue(ORANGE),
            Ink::Bad if grey => self.hue(STRONG).bold().underlined(),
            Ink::Bad => self.hue(VERMILLION).bold(),
            Ink::Paused if grey => self.hue(MEDIUM).underlined(),
            Ink::Paused => self.hue(PURPLE),
            Ink::Voice => self.hue(if grey { STRONG } else { YELLOW }),
            Ink::Node(i) if grey => self.hue(SHADES[i % SHADES.len()]),
            Ink::Node(i) => self.hue(OWNERS[i % OWNERS.len()]),
        }
    }

    /// Returns the style of text on a block in the colour of `ink`.
    pub(super) fn solid(self, ink: Ink) -> Style {
        self.style(ink).not_underlined().reversed()
    }

    /// Returns the ground of a card or a column. It may be the terminal's own.
    pub(super) fn panel(self) -> Color {
        if self.shows_colours() { PANEL.on_dark.at(self.depth) } else { Color::Reset }
    }

    /// Returns the style of a part of a bar. It differs from that of its neighbours.
    pub(super) fn bar(self, index: usize) -> Style {
        match self.panel() {
            Color::Reset if index.is_multiple_of(2) => self.hue(MEDIUM).reversed(),
            Color::Reset => Style::new(),
            _ => Style::new().bg(BARS[index % BARS.len()].on_dark.at(self.depth)),
        }
    }

    /// Returns the style of a band in a lane. Its ground may be the terminal's own.
    pub(super) fn band(self, tone: Tone, lane: usize) -> Style {
        let shades = match tone {
            Tone::Owner(ink) => return self.solid(ink).bold(),
            Tone::Calm => CALM_BAND,
            Tone::Doubt if self.shows_hues() => DOUBT_BAND,
            Tone::Harm if self.shows_hues() => HARM_BAND,
            _ => ACTIVE_BAND,
        };
        let ground = shades[lane % shades.len()];
        let style = self.style(tone.ink()).not_underlined();
        match self.panel() {
            Color::Reset => style,
            _ if self.shows_hues() => style.not_bold().bg(ground.on_dark.at(self.depth)),
            _ => style.bg(ground.on_dark.at(self.depth)),
        }
    }

    fn hue(self, hue: Hue) -> Style {
        if self.shows_colours() {
            Style::new().fg(hue.on_dark.at(self.depth))
        } else {
            Style::new()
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

    /// Returns the relative luminance of a colour, as WCAG defines it.
    #[allow(clippy::disallowed_types, clippy::disallowed_methods)] // no run depends on it
    fn luminance(colour: Color) -> f64 {
        let level = |step: u8| if step == 0 { 0 } else { 55 + 40 * step };
        let channels = match colour {
            Color::Rgb(r, g, b) => [r, g, b],
            Color::Indexed(i @ 232..) => [8 + 10 * (i - 232); 3],
            Color::Indexed(i @ 16..) => [(i - 16) / 36, (i - 16) / 6 % 6, (i - 16) % 6].map(level),
            other => panic!("the terminal chooses {other:?}"),
        };
        let linear = channels.map(|channel| match f64::from(channel) / 255.0 {
            dark @ ..=0.04045 => dark / 12.92,
            light => ((light + 0.055) / 1.055).powf(2.4),
        });
        0.2126 * linear[0] + 0.7152 * linear[1] + 0.0722 * linear[2]
    }

    /// Returns the inks that are hard to read in a terminal with these colours of its own.
    fn weak_inks(theme: Theme, background: Background, text: Color, ground: Color) -> Vec<Ink> {
        use Ink::{Accent, Bad, Faint, Good, Paused, Strong, Text, Voice, Warn};
        let inks = [Text, Strong, Faint, Accent, Good, Warn, Bad, Paused, Voice];
        let mut weak = Vec::new();
        for ink in inks.into_iter().chain((0..OWNERS.len()).map(Ink::Node)) {
            let on_panel = theme.style(ink).bg(theme.panel());
            let tones = [Tone::Calm, Tone::Active, Tone::Doubt, Tone::Harm];
            let band = tones.into_iter().find(|tone| tone.ink() == ink);
            let in_band = |lane: usize| band.map_or(on_panel, |tone| theme.band(tone, lane));
            let styles = [theme.style(ink), on_panel, in_band(0), in_band(1)];
            let mut buffer = Buffer::with_lines(styles.map(|style| Line::styled("x", style)));
            background.adapt(theme, &mut buffer);
            for cell in &buffer.content {
                let fg = luminance(if cell.fg == Color::Reset { text } else { cell.fg });
                let bg = luminance(if cell.bg == Color::Reset { ground } else { cell.bg });
                if (fg.max(bg) + 0.05) / (fg.min(bg) + 0.05) < 4.5 {
                    weak.push(ink);
                }
            }
        }
        weak
    }

    #[test]
    fn text_has_a_contrast_of_four_and_a_half_on_dark_and_on_white() {
        let black = Color::Rgb(0, 0, 0);
        let white = Color::Rgb(255, 255, 255);
        let terminals = [
            (Background::Dark, white, black),
            (Background::Dark, white, PAINTED_GROUND.at(Depth::True)),
            (Background::Light, black, white),
            (Background::Unknown, black, white),
            (Background::Unknown, white, black),
        ];
        for palette in Palette::ALL {
            for depth in [Depth::True, Depth::Indexed] {
                let theme = Theme::new(depth).with(palette);
                for (background, text, ground) in terminals {
                    let weak = weak_inks(theme, background, text, ground);
                    assert_eq!(weak, [], "{theme:?}, {background:?}, {ground}");
                }
            }
        }
        let mistaken = weak_inks(Theme::new(Depth::True), Background::Dark, black, white);
        assert!(mistaken.contains(&Ink::Voice), "{mistaken:?}");
    }

    #[test]
    fn palettes_have_names() {
        for p in Palette::ALL {
            assert_eq!(Palette::of(p.name()), Some(p));
        }
        assert_eq!(Palette::of("pastel"), None);
    }

    #[test]
    fn neighbouring_owners_differ_in_colour() {
        let t = Theme::new(Depth::Sixteen);
        for i in 0..5 {
            for j in i + 1..6 {
                assert_ne!(t.style(Ink::Node(i)), t.style(Ink::Node(j)));
            }
            let t = t.with(Palette::Brightness);
            assert_ne!(t.style(Ink::Node(i)), t.style(Ink::Node(i + 1)));
        }
    }
}
