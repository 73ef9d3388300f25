//! The chart of `lab no-return`: the chance of an outcome over the course of a run.

use super::Scale;
use super::chart::{Axis, Chart, Estimate, Guide, Line, Lines, Plot};
use crate::bounds::Value;
use crate::no_return::{Answer, Moment};
use engine::base::tr;

pub fn chart(title: String, subtitle: String, answer: &Answer) -> Chart {
    let ms = |m: &Moment| m.at_us as f64 / 1000.0;
    let point = |m: &Moment| {
        let value = Value::Exact(m.share());
        (ms(m), Estimate { spread: Some(m.interval()), ..Estimate::of(value) })
    };
    let mut guides = Vec::new();
    for leap in answer.leaps.iter().filter(|leap| leap.is_sudden()) {
        let Some(event) = leap.events.first() else { continue };
        guides.push(Guide::Vertical(ms(&leap.after), event.sentence()));
    }
    let points = until_settled(&answer.moments).iter().map(point).collect();
    Chart {
        title,
        subtitle,
        caption: tr!(
            "Line: share of the branches from each time that end like the run. Band: 95% interval.",
            "折线：从各时刻分出的分支中，结果与这次运行相同的比例。色带：95% 置信区间。"
        ),
        plot: Plot::Lines(Lines {
            x: Axis { title: tr!("time of the branch", "分支的时刻"), scale: Scale::Time },
            y: Axis { title: tr!("chance", "概率"), scale: Scale::Share },
            legend_title: String::new(),
            lines: vec![Line { name: String::new(), points }],
            guides,
        }),
    }
}

/// Leaves out most of the flat line that follows the last change.
fn until_settled(moments: &[Moment]) -> &[Moment] {
    let Some(last) = moments.windows(2).rposition(|pair| pair[0].so != pair[1].so) else {
        return moments;
    };
    let settled = moments[last + 1].at_us;
    let end = moments.iter().position(|m| m.at_us >= settled + settled / 10);
    end.map_or(moments, |end| &moments[..=end])
}
