//! Blocks and box-drawing characters as shapes, because fonts leave gaps between them.

use super::{BACKGROUND, CELL_HEIGHT, CELL_WIDTH, CellStyle};

const HATCHING: &str = "╱";

/// A line from the middle of a cell to one of its edges.
#[derive(Clone, Copy)]
enum Arm {
    Up,
    Right,
    Down,
    Left,
}

/// Cells side by side, from a top left corner in pixels.
#[derive(Clone, Copy)]
pub(super) struct CellRun {
    pub x: u32,
    pub y: u32,
    pub count: u32,
}

impl CellRun {
    fn width(self) -> u32 {
        self.count * CELL_WIDTH
    }

    /// Returns the left edge of each cell.
    fn lefts(self) -> impl Iterator<Item = u32> {
        (0..self.count).map(move |index| self.x + index * CELL_WIDTH)
    }
}

pub(super) fn is_shape(symbol: &str) -> bool {
    symbol.len() > 1 && (block(symbol).is_some() || arms(symbol).is_some() || symbol == HATCHING)
}

/// Returns the element for a run of equal characters, unless they are text.
pub(super) fn shape(symbol: &str, run: CellRun, style: &CellStyle) -> Option<String> {
    if let Some(arms) = arms(symbol) {
        Some(line_element(symbol, arms, run, style))
    } else if symbol == HATCHING {
        Some(hatching_element(run, style))
    } else {
        Some(block_element(symbol, block(symbol)?, run, style))
    }
}

fn line_element(symbol: &str, arms: &[Arm], run: CellRun, style: &CellStyle) -> String {
    let path: String = match arms {
        [Arm::Right, Arm::Left] => {
            format!("M{} {}h{}", run.x, run.y + CELL_HEIGHT / 2, run.width())
        }
        _ => run.lefts().map(|x| arms_path(arms, x, run.y)).collect(),
    };
    let color = &style.fg;
    let stroke = stroke_attributes(symbol);
    let opacity = style.opacity();
    format!("<path d=\"{path}\" stroke=\"{color}\" fill=\"none\"{stroke}{opacity}/>\n")
}

fn hatching_element(run: CellRun, style: &CellStyle) -> String {
    let stroke = format!("l{CELL_WIDTH} -{CELL_HEIGHT}m0 {CELL_HEIGHT}");
    let path = format!("M{} {}{}", run.x, run.y + CELL_HEIGHT, stroke.repeat(run.count as usize));
    format!("<path d=\"{path}\" stroke=\"{}\"{}/>\n", style.fg, style.opacity())
}

fn block_element(symbol: &str, block: Block, run: CellRun, style: &CellStyle) -> String {
    let Block { dx, dy, wide, high } = block;
    let top = run.y + dy;
    let rectangle = |x: u32, wide: u32| format!("M{} {top}h{wide}v{high}h-{wide}z", x + dx);
    let path: String = match wide {
        CELL_WIDTH => rectangle(run.x, run.width()),
        _ => run.lefts().map(|x| rectangle(x, wide)).collect(),
    };
    let opacity = match symbol {
        "▓" => " opacity=\"0.85\"",
        "▒" => " opacity=\"0.5\"",
        "░" => " opacity=\"0.25\"",
        _ => style.opacity(),
    };
    let mut element = format!("<path d=\"{path}\" fill=\"{}\"{opacity}/>", style.fg);
    let hatching: String = run.lefts().filter_map(|x| hatching(symbol, x + dx, top)).collect();
    if !hatching.is_empty() {
        element += &format!(
            "<path d=\"{hatching}\" stroke=\"{BACKGROUND}\" stroke-width=\"1.4\" fill=\"none\"/>"
        );
    }
    element + "\n"
}

/// Returns the arms of a box-drawing character, clockwise from the top.
fn arms(symbol: &str) -> Option<&'static [Arm]> {
    use Arm::{Down, Left, Right, Up};
    Some(match symbol.chars().next()? {
        '─' | '━' | '╌' | '┄' => &[Right, Left],
        '│' | '┃' | '╎' => &[Up, Down],
        '└' | '╰' | '┗' => &[Up, Right],
        '┌' | '╭' | '┏' => &[Right, Down],
        '┘' | '╯' | '┛' => &[Up, Left],
        '┐' | '╮' | '┓' => &[Down, Left],
        '├' | '┣' => &[Up, Right, Down],
        '┴' | '┻' => &[Up, Right, Left],
        '┤' | '┫' => &[Up, Down, Left],
        '┬' | '┳' => &[Right, Down, Left],
        '┼' | '╋' => &[Up, Right, Down, Left],
        _ => return None,
    })
}

fn stroke_attributes(symbol: &str) -> &'static str {
    match symbol.chars().next() {
        Some(heavy) if "━┃┗┏┛┓┣┻┫┳╋".contains(heavy) => " stroke-width=\"3\"",
        Some('╌' | '╎') => " stroke-dasharray=\"3 1.5\"",
        Some('┄') => " stroke-dasharray=\"1.5 3\"",
        _ => "",
    }
}

fn arms_path(arms: &[Arm], x: u32, y: u32) -> String {
    let middle_x = format!("{}.5", x + CELL_WIDTH / 2);
    let middle_y = y + CELL_HEIGHT / 2;
    let ends = Vec::from_iter(arms.iter().map(|arm| match arm {
        Arm::Up => format!("{middle_x} {y}"),
        Arm::Right => format!("{} {middle_y}", x + CELL_WIDTH),
        Arm::Down => format!("{middle_x} {}", y + CELL_HEIGHT),
        Arm::Left => format!("{x} {middle_y}"),
    }));
    match &ends[..] {
        [from, to] => format!("M{from}Q{middle_x} {middle_y} {to}"),
        _ => ends.iter().map(|end| format!("M{end}L{middle_x} {middle_y}")).collect(),
    }
}

/// The rectangle that a character covers within its cell.
struct Block {
    dx: u32,
    dy: u32,
    wide: u32,
    high: u32,
}

impl Block {
    /// Returns a block of the cell's width that stands on its bottom edge.
    fn standing(high: u32) -> Block {
        Block { dx: 0, dy: CELL_HEIGHT - high, wide: CELL_WIDTH, high }
    }
}

fn block(symbol: &str) -> Option<Block> {
    Some(match symbol {
        "█" | "▓" | "░" => Block::standing(CELL_HEIGHT),
        "▌" => Block { wide: CELL_WIDTH / 2, ..Block::standing(CELL_HEIGHT) },
        "▐" => Block { dx: CELL_WIDTH - CELL_WIDTH / 2, ..block("▌")? },
        "▎" => Block { wide: CELL_WIDTH / 3, ..Block::standing(CELL_HEIGHT) },
        "▁" => Block::standing(3),
        "▂" => Block::standing(5),
        "▃" => Block::standing(8),
        "▄" => Block::standing(10),
        "▅" => Block::standing(13),
        "▆" | "▒" => Block::standing(15),
        "■" | "□" | "▤" | "▥" | "▦" | "▧" | "▨" | "▩" => {
            Block { dx: 1, dy: 5, wide: CELL_WIDTH - 2, high: 11 }
        }
        _ => return None,
    })
}

/// Returns the hatching of a square such as `▤`.
fn hatching(symbol: &str, x: u32, y: u32) -> Option<String> {
    Some(match symbol {
        "□" => format!("M{} {}h3v7h-3z", x + 2, y + 2),
        "▤" => format!("M{x} {}h7m-7 4h7", y + 3),
        "▥" => format!("M{} {y}v11m3 -11v11", x + 2),
        "▦" => format!("M{x} {}h7M{} {y}v11", y + 5, x + 3),
        "▧" => format!("M{x} {}l7 7", y + 2),
        "▨" => format!("M{x} {}l7 -7", y + 9),
        "▩" => format!("M{x} {}l7 7m-7 0l7 -7", y + 2),
        _ => return None,
    })
}
