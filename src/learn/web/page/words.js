"use strict";
// The page's own texts, in English and in Chinese. Texts about the run come from the engine, already in the right language.

/** @type {Record<string, [string, string]>} */
const WORDS = {
  // The header and playback.
  simulated: ["{0}, simulated", "模拟的 {0}"],
  open: ["Lessons and scenarios", "课程与场景"],
  share: ["Copy link", "复制链接"],
  shared: ["Link to this moment copied", "已复制指向这一刻的链接"],
  sharedHere: ["Link copied. It works on this computer, until the program ends.", "已复制链接。它只能在这台电脑上打开，程序结束后失效。"],
  link: ["Link to this moment:", "这个链接指向这一刻："],
  save: ["Save", "保存"],
  saveWhat: ["Save this run as a scenario file for the terminal", "把这次运行保存为场景文件，可在终端里打开"],
  theme: ["Light or dark theme", "浅色或深色"],
  shut: ["Close", "关闭"],
  play: ["Play", "播放"],
  pause: ["Pause", "暂停"],
  back: ["Previous moment (<)", "上一个关键时刻（<）"],
  on: ["Next moment (Enter)", "下一个关键时刻（Enter）"],
  time: ["Time", "时间"],
  speed: ["Speed", "速度"],
  automatic: ["auto", "自动"],
  slow: ["{0}× slower", "放慢 {0} 倍"],
  loading: ["Loading the simulator…", "正在加载模拟器……"],
  forming: ["The nodes are starting…", "节点正在启动……"],

  // The stage. Most of these are for screen readers.
  stage: ["Deployment", "部署"],
  timeline: ["Timeline", "时间线"],
  figure: ["Figure", "图"],
  goThere: ["Go to this time", "跳到这个时间"],
  rowsAbove: ["↑ {0} more", "↑ 还有 {0} 行"],
  rowsBelow: ["↓ {0} more", "↓ 还有 {0} 行"],
  slotMap: ["Slot map", "槽映射表"],
  slots: ["slots {0} to {1}", "槽 {0} 到 {1}"],
  behindWall: ["Cut off from the others: {0}", "与其他节点断开：{0}"],
  unserved: ["not served", "无法服务"],
  stale: ["out of date", "已过时"],
  failoverOf: ["{0} of {1}", "第 {0}/{1} 次"],
  earlier: ["Earlier failover", "上一次故障转移"],
  later: ["Later failover", "下一次故障转移"],
  arrow_link: ["writes", "写入"],
  arrow_replication: ["replication", "复制"],
  arrow_cut: ["link", "连接"],
  arrow_message: ["command", "命令"],
  moreAbove: ["↑ more", "↑ 更多"],
  moreBelow: ["↓ scroll for more", "↓ 下面还有"],
  broken: ["(nothing gets through)", "（不通）"],

  // The guide, lessons and the list.
  invite: ["Select a master and kill it.", "点一个主节点，杀死它试试。"],
  isRecording: ["This is a recording. Press ▶ to play it.", "这是一段录像，点 ▶ 播放。"],
  goOn: ["Continue", "继续"],
  startLesson: ["Start lesson {0}", "开始第 {0} 课"],
  lessonOnRun: ["Lesson {0} explains this", "第 {0} 课详解这个过程"],
  thisLesson: ["Start this lesson", "开始这一课"],
  trySentinel: ["Try Sentinel", "试试哨兵"],
  allLessons: ["All lessons", "全部课程"],
  lesson: ["Lesson", "课程"],
  terms: ["Terms in this lesson", "本课术语"],
  yourNumber: ["Your guess", "你的预测"],
  yourKey: ["Any key", "任意一个键"],
  replayLink: ["copy a link that replays it", "复制回放链接"],
  finished: ["finished", "已完成"],
  find: ["Search", "搜索"],
  nothing: ["No results.", "没有找到。"],
  file: ["Open a scenario file…", "打开场景文件……"],

  // Actions and comparisons.
  look: ["Its view", "节点视图"],
  advise: ["What should I do?", "该怎么做？"],
  advice: ["Advice", "建议"],
  rehearsing: ["Trying remedies…", "正在演练各种办法……"],
  challenges: ["Challenges {0}/{1}", "挑战 {0}/{1}"],
  review: ["What would have helped?", "怎样才能减少损失？"],
  reruns: ["Progress of the reruns", "重跑的进度"],
  ownRun: ["Back to your own run", "回到你自己的运行"],
  console: ["Console", "控制台"],
  consoleHint: ["a command for {0}, or help", "发给 {0} 的命令，或 help"],
  history: ["All output", "全部输出"],
  undo: ["Undo the last action", "撤销上一步操作"],
  branches: ["Branches", "分支"],
  compare: ["Compare", "对比"],
  compareBoth: ["Compare both runs", "对比两次运行"],
  openRun: ["Open “{0}”", "打开“{0}”"],
  oneRun: ["There is only one run. An action starts a second one.", "现在只有一次运行。执行一个操作，就会产生第二次运行。"],
  original: ["original run", "原来的运行"],

  // Errors.
  noEngine: ["This page contains only a recording of the run. To change the run, open it with slotscope play --browser.", "这个页面只保存了当时的运行过程。想修改它，请用 slotscope play --browser 打开。"],
  unformed: ["This cluster never finished forming.", "这个集群无法组建完成。"],
  broke: ["The simulator stopped because of a bug in Slotscope. Reload the page to continue.", "模拟器停止了。这是 Slotscope 的缺陷。请重新加载页面。"],
  ended: ["The program behind this page has ended. Start it again with slotscope play --browser.", "这个页面背后的程序已经结束。请用 slotscope play --browser 重新启动。"],
  unsaved: ["Your progress was not saved: {0}", "进度没有保存成功：{0}"],
  oldBrowser: ["This browser is too old to run the simulator. Use a current version of Chrome, Edge, Firefox or Safari.", "这个浏览器太旧，无法运行模拟器。请使用新版 Chrome、Edge、Firefox 或 Safari。"],
  noEngineFile: ["engine.js is missing next to this page. Build it with src/learn/web/engine.sh, or run slotscope play --browser.", "页面旁边没有 engine.js。请用 src/learn/web/engine.sh 生成，或者运行 slotscope play --browser。"],
  brokenLink: ["This link is damaged, so its scenario cannot be read. It may be incomplete. Copy the whole link again.", "这个链接已损坏，无法读出其中的场景，可能没有复制完整。请重新复制整个链接。"],
  chooseFirst: ["Select a node first, with [ ] or a click.", "请先选择一个节点：按 [ ]，或点击它。"],

  // Help.
  help: ["How to read this page", "怎么看这个页面"],
  h_map: ["The slot map shows the 16,384 slots in the colours of their masters. Hatched slots are not served. A dot is a write, and × is a failed one.", "槽映射表显示 16384 个槽，颜色对应负责它们的主节点。斜线表示无法服务。每个点是一次写入，× 是失败的写入。"],
  h_cards: ["Each node is a card. A filled title means a master that accepts commands, and a dashed card is down.", "每个节点是一张卡片。标题为实色的是正在接受命令的主节点，虚线卡片表示节点已宕机。"],
  h_arrows: ["A small arrow leads from a master to its replica. Other arrows are messages. Nothing gets through an arrow with ✕.", "小箭头从主节点指向它的从节点，其他箭头是消息。带 ✕ 的箭头不通。"],
  h_wall: ["A red wall surrounds the hosts that a partition has cut off.", "红墙围住的是因网络分区而断开的主机。"],
  h_timeline: ["A failover has a column for each phase, and a lane with the state of each host. Amber marks suspicion, and red a failure or a loss. The bar above shows how long each phase took. A column is as wide as its events need.", "故障转移的每个阶段占一列，每台主机的状态占一行。琥珀色表示怀疑，红色表示故障或数据丢失。上方的横条显示各阶段的实际时长；列宽只取决于其中有多少事件。"],
  h_bar: ["The run bar at the bottom shows the whole run. A triangle is a step, amber is an outage, and red marks lost writes.", "底部的进度条显示整次运行。三角形是步骤，琥珀色是中断，红色表示写入丢失。"],
  h_try: ["Each change starts a new branch. The original run is kept, so you can compare them.", "你的每次操作都会产生一个新的分支。原来的运行会保留，可以互相对照。"],
  h_keys: ["Typing goes to the console. These keys work while it is empty.", "键入的文字会进入控制台。控制台为空时，可以使用这些按键。"],
  keys: ["Keys", "按键"],
  k_play: ["Play or pause", "播放或暂停"],
  k_enter: ["Next moment, or go to the row", "下一个关键时刻，或跳到选中的行"],
  k_back: ["Previous moment", "上一个关键时刻"],
  k_right: ["Forward, or turn the dial up", "前进，或调大"],
  k_left: ["Back, or turn the dial down", "后退，或调小"],
  k_begin: ["Go to the beginning", "跳到开头"],
  k_end: ["Go to the end", "跳到结尾"],
  k_faster: ["Faster", "加快"],
  k_slower: ["Slower", "放慢"],
  k_figure: ["Next figure", "下一张图"],
  k_help: ["Show this help", "显示本帮助"],
  k_close: ["Close, or clear the selection", "关闭，或取消选择"],
  k_up: ["Previous row or answer", "上一行或上一个选项"],
  k_down: ["Next row or answer", "下一行或下一个选项"],
  k_find: ["Find events or packets", "查找事件或报文"],
  k_nodeBack: ["Previous node", "上一个节点"],
  k_node: ["Next node", "下一个节点"],
  k_view: ["The node's view, or the truth", "该节点的视图，或实际情况"],
  k_kill: ["Kill or start the node", "杀死或启动该节点"],
  k_pause: ["Freeze or resume the node", "冻结该节点，或让它继续"],
  k_hint: ["Advice, or a hint", "建议或提示"],
  k_branch: ["Next branch", "下一个分支"],
  k_compare: ["Compare two runs", "对比两次运行"],
  k_challenges: ["List the challenges", "列出挑战"],
  k_exercise: ["Start the lesson's exercise", "开始本课的练习"],
};

let lang = /^zh/i.test(navigator.language) ? 1 : 0;

/** Returns a text in the current language, with its placeholders replaced. @param {string} key @param {...unknown} parts */
function say(key, ...parts) {
  return WORDS[key][lang].replace(/\{(\d)\}/g, (_, i) => String(parts[i]));
}

/** @param {Micros} t */
function seconds(t, digits = 3) {
  return `${(t / 1e6).toFixed(digits)} s`;
}

/** @param {number} n */
const count = (n) => n.toLocaleString("en-US");
