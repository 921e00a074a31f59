"use strict";
/**
 * See timeline.hpp for the fields.
 * @typedef {{number: number, kind: string, at: number, cause: number, column: number,
 *   text: string, content: string, arrow: string, origin: number, from: number, to: number,
 *   fault: boolean, minor: boolean, named: boolean, past: boolean, connection: number}} TraceEvent
 * @typedef {{columns: {name: string, client: boolean}[], packed: unknown[][], total: number,
 *   spans: {kind: string, column: number, first: number, last: number}[],
 *   quote?: string, line?: string, fault?: boolean, verdict?: string, text?: string,
 *   active: number, difference?: number, original?: number}} Run
 * @typedef {{event: number, node: string, key: string, value?: string}} StoredValue
 * @typedef {{time_ns: number, thread: number, text: string, is_stall: boolean}} Turn
 * @typedef {{event: number, text: string, caller: string, kind: string,
 *   spans: {kind: string, begin: number, end: number}[]}} FileRow
 * @typedef {{name: string, file: string, text?: string}} Export
 */

/** @param {string} id */
const at = (id) => document.getElementById(id);
/**
 * @type {{headline: string, because: string, paragraphs: string[], chain: number[],
 *   schedule: string, replay: string, debugger: string, story: string, storyHeading: string,
 *   runs: Run[], exports: Export[], files: {title: string, rows: FileRow[]}[],
 *   storage: StoredValue[] | null, threads: {node: string, turns: Turn[]}[]}}
 */
const data = JSON.parse(at("data").textContent);
const runChoice = /** @type {HTMLSelectElement} */ (at("run"));
const detailChoice = /** @type {HTMLSelectElement} */ (at("detail"));
const view = at("view");
const rowHeight = 22, headHeight = 26, idleNs = 50e6, printWidth = 680;

let run = data.runs[0];
/** @type {TraceEvent[]} */
let events = [];
/** @type {TraceEvent[]} The events at the selected level of detail. */
let rows = [];
/** @type {Set<number>} Rows that follow events that the page lacks. */
let afterOmission = new Set();
let selected = 0, difference = 0;  // event numbers
let followed = 0;  // the only connection whose packets are shown; 0: all
let printing = false;
let drawnArea = "";  // what draw() last covered; empty after the rows change

/** @param {TraceEvent} event */
function sentence({ kind, connection, text, content }) {
  // Only the panel and the greatest detail show the fields of a note that has its own words.
  const hasWords = kind === "note" && text.endsWith(":") && /^\w+\{/.test(content);
  if (hasWords && detailChoice.selectedIndex < 2) return text.slice(0, -1);
  return `${connection ? `[${connection}]` : ""} ${text} ${content}`.trim();
}
/** @param {number} ns */
const timeText = (ns) => ns < 1e9 ? `${+(ns / 1e6).toFixed(1)} ms` : `${+(ns / 1e9).toFixed(3)} s`;
const byNumber = d3.bisector((/** @type {TraceEvent} */ event) => event.number);
/** @type {(number: number) => number} The row of an event, or else of the next one shown. */
const rowOf = (number) => byNumber.left(rows, number);

/** @type {(values: any[]) => TraceEvent} In the order of the description in timeline.hpp. */
const unpack = ([number, kind, at, cause, column, text, content, arrow, origin, from, to, fault,
                 minor, named, past, connection]) =>
  ({ number, kind, at, cause, column, text, content, arrow, origin, from, to, fault, minor, named,
     past, connection });

// ---- the diagram ------------------------------------------------------------------------------

/** @param {TraceEvent} event */
function styleOf(event) {
  const faint = !event.past && detailChoice.value !== "all";
  return [`is-${event.kind}`, faint && "faint", event.fault && "fault", event.named && "named",
          event.number === difference && "difference"].filter(Boolean).join(" ");
}

/** Draws only the rows near the visible ones, so that a long trial scrolls smoothly. */
function draw() {
  const columns = run.columns.slice(0, detailChoice.value === "all" ? Infinity : run.active);
  const available = printing ? printWidth : view.clientWidth, count = columns.length;
  const letters = Math.max(...columns.map(({ name, client }) => client ? 1 : name.length));
  const narrow = available < 600, margin = narrow ? 62 : 80;
  const spacing = Math.max(letters * 8 + 4, Math.min(64, available * 0.3 / count));
  const right = margin + count * spacing, width = Math.max(available, right + (narrow ? 420 : 300));
  const first = printing ? 0 : Math.max(0, Math.floor(view.scrollTop / rowHeight / 8) * 8 - 8);
  const visible = printing ? Infinity : Math.ceil(view.clientHeight / rowHeight);
  const end = Math.min(rows.length, first + visible + 24), area = `${first} ${end} ${available}`;
  if (area === drawnArea) return;
  drawnArea = area;
  /** @param {number} column */
  const x = (column) => margin + (column + 0.5) * spacing;
  /** @param {number} row */
  const y = (row) => (row - first + 0.5) * rowHeight;

  const head = d3.select("#columns").attr("width", width).attr("height", headHeight).text("");
  const svg = d3.select("#diagram").attr("width", right).text("")
    .attr("height", Math.max(0, end - first) * rowHeight).style("top", `${first * rowHeight}px`);
  /** @type {(style: string, from: number[], to: number[]) => any} */
  const line = (style, from, to) =>
    svg.append("path").attr("class", style).attr("d", `M${from}L${to}`);
  d3.select("#sheet").style("width", `${width}px`);
  columns.forEach(({ name, client }, column) => {
    head.append("text").attr("class", client ? "middle soft" : "middle named")
      .attr("x", x(column)).attr("y", 12).text(!client ? name : spacing < 36 ? "c" : "client");
    line(client ? "client" : "node", [x(column), 0], [x(column), y(end)]);
  });
  for (const span of run.spans) {
    const top = Math.max(rowOf(span.first), first - 1), bottom = Math.min(rowOf(span.last), end);
    const left = x(span.column + (span.kind === "partition" ? 0.5 : 0));
    if (top > bottom) continue;
    if (span.kind !== "partition") line("gap", [left, y(top)], [left, y(bottom)]);
    line(span.kind, [left, y(top)], [left, y(bottom)]);
  }
  for (const event of rows.slice(first)) {
    if (!event.arrow || event.origin > rows[end - 1].number) continue;
    const origin = rowOf(event.origin), hidden = rows[origin].number !== event.origin;
    line(`arrow ${event.arrow} ${styleOf(event)}`, [x(event.from), y(origin - (hidden ? 0.5 : 0))],
         [x(event.to), y(rowOf(event.number))]).attr("data-event", event.number);
  }
  const list = d3.select("#rows").text("");
  for (let row = first; row < end; ++row) {
    const event = rows[row], pause = event.at - rows[row - 1]?.at;
    const point = [x(event.column), y(row)], omits = afterOmission.has(event.number);
    if (pause !== 0) {
      svg.append("text").attr("class", "soft").attr("x", 3).attr("y", y(row))
        .text(timeText(event.at));
    }
    if (pause >= idleNs || omits) line("idle", [0, y(row - 0.5)], [right, y(row - 0.5)]);
    if (!event.arrow && event.kind !== "fault") line(`dot ${styleOf(event)}`, point, point);
    list.append("div").attr("id", `event-${event.number}`).attr("class", `row ${styleOf(event)}`)
      .attr("role", "option").attr("aria-selected", event.number === selected)
      .attr("aria-posinset", row + 1).attr("aria-setsize", rows.length)
      .style("top", `${row * rowHeight}px`).style("padding-left", `${right + 4}px`)
      .text(`${omits ? "[events left out] " : ""}${event.number} ${sentence(event).slice(0, 300)}`)
      .on("click", () => select(row));
  }
}

// ---- the selected event -----------------------------------------------------------------------

/**
 * Puts each field of a printed message on a line of its own.
 * @param {string} content
 */
function fieldsOf(content) {
  let depth = 0;
  return content.replace(/"(?:\\.|[^"\\])*"|[{}[\]]|, ?/g, (token) => {
    if (token === "{" || token === "[") return ++depth === 1 ? `${token}\n  ` : token;
    if (token === "}" || token === "]") return --depth === 0 ? `\n${token}` : token;
    return token[0] === "," && depth === 1 ? ",\n  " : token;
  });
}

/** @param {TraceEvent} event */
function storageAt(event) {
  if (!data.storage || run !== data.runs[0]) return "not recorded";
  if (event.kind === "fault") return "select an event of a node to see its storage";
  const node = run.columns[event.column].name;
  const changes = data.storage.filter((each) => each.node === node && each.event <= event.number);
  return [...new Map(changes.map(({ key, value }) => [key, value]))]
    .filter(([, value]) => value !== undefined).map(([key, value]) => `${key} = ${value}`)
    .join("\n") || "empty";
}

/** @param {TraceEvent} event */
function describe(event) {
  const earlier = events.filter((each) =>
    event.kind !== "fault" && each.column === event.column && each.number <= event.number);
  /** @param {TraceEvent[]} some */
  const latest = (some) =>
    some.slice(-5).map((each) => `${each.number} ${each.content || each.text}`).join("\n");
  at("moment").textContent = `Event ${event.number} at ${event.at / 1e6} ms`;
  at("fields").textContent = `${event.text} ${fieldsOf(event.content)}`;
  at("notes").textContent = latest(earlier.filter((each) => each.kind === "note")) || "none";
  at("disk").textContent = latest(earlier.filter((each) => each.kind.startsWith("disk"))) || "none";
  at("storage").textContent = storageAt(event);
  at("follow").hidden = !followed && !event.connection;
  at("follow").textContent =
    followed ? "Show all connections" : `Follow connection ${event.connection}`;
  at("follow").onclick = () => {
    followed = followed ? 0 : event.connection;
    showRows();
  };
  at("debugging").hidden = !data.debugger || run !== data.runs[0];
  at("until").textContent = `${data.debugger} ${event.number}`;
}

/** @param {number} wanted a row, which may be out of range */
function select(wanted) {
  const row = Math.max(0, Math.min(rows.length - 1, wanted)), top = row * rowHeight;
  if (rows.length === 0) return draw();
  selected = rows[row].number;
  if (top < view.scrollTop || top + rowHeight + headHeight > view.scrollTop + view.clientHeight)
    view.scrollTop = top - view.clientHeight / 2;
  draw();
  describe(rows[row]);
  view.querySelector("[aria-selected=true]")?.setAttribute("aria-selected", "false");
  at(`event-${selected}`).setAttribute("aria-selected", "true");
  view.setAttribute("aria-activedescendant", `event-${selected}`);
}

/** @param {KeyboardEvent} press */
function step(press) {
  const row = rowOf(selected), effect = rows.findIndex((each) => each.cause === selected);
  let cause = rows[row]?.cause;
  while (cause && rows[rowOf(cause)].number !== cause)
    cause = events.find((each) => each.number === cause)?.cause;
  /** @type {Record<string, number>} */
  const targets = {
    ArrowUp: row - 1, ArrowDown: row + 1, PageUp: row - 20, PageDown: row + 20,
    ArrowLeft: cause ? rowOf(cause) : row - 1, ArrowRight: effect < 0 ? row + 1 : effect,
    Home: 0, End: rows.length,
  };
  if (!(press.key in targets) || press.altKey || press.ctrlKey || press.metaKey) return;
  press.preventDefault();
  select(targets[press.key]);
}

// ---- the files --------------------------------------------------------------------------------

/**
 * Draws one row per call, with its bytes. A torn sector would be invisible in a large file, so the
 * offsets at which a range begins or ends are evenly spaced.
 * @param {{title: string, rows: FileRow[]}} file
 */
function showFile(file) {
  const spans = file.rows.flatMap((row) => row.spans);
  const offsets = d3.sort(new Set(spans.flatMap(({ begin, end }) => [begin, end])));
  /** @param {number} offset */
  const percent = (offset) => 100 * offsets.indexOf(offset) / (offsets.length - 1);
  const card = d3.select("#files").append("section").attr("class", "card");
  card.append("h2").text(`The file ${file.title}`);
  const grid = card.append("div").attr("class", spans.length ? "bytes" : "bytes names");
  grid.append("div").attr("class", "hint").text(spans.length ? "offsets, not to scale" : "");
  const axis = grid.append("div").attr("class", "axis");
  const labelsMax = 12, stride = Math.ceil(offsets.length / labelsMax);
  offsets.filter((_, index) => index % stride === 0).forEach((offset, index) => {
    axis.append("span").text(offset).style("left", `${percent(offset)}%`)
      .style("top", index % 2 ? "0" : "1.2em");
  });
  for (const row of file.rows) {
    const label = grid.append("div").attr("class", `call ${row.kind}`);
    label.append("div").text(`${row.event || ""} ${row.text}`);
    if (row.kind === "finding") label.append("div").attr("class", "caller").text(row.caller);
    const track = grid.append("div").attr("class", `track ${row.kind}`).attr("title", row.caller);
    for (const offset of offsets) track.append("i").style("left", `${percent(offset)}%`);
    for (const { kind, begin, end } of row.spans) {
      track.append("span").attr("class", `span ${kind}`).style("left", `${percent(begin)}%`)
        .style("width", `${percent(end) - percent(begin)}%`)
        .attr("title", `${kind}: ${end - begin} bytes at offset ${begin}`);
    }
  }
  const names = { old: "earlier content", stored: "written", lost: "lost",
                  discarded: "discarded", read: "read" };
  const legend = card.append("p").attr("class", "hint key");
  for (const [kind, name] of Object.entries(names)) {
    if (!spans.some((each) => each.kind === kind)) continue;
    legend.append("span").attr("class", `span ${kind}`);
    legend.append("span").text(name);
  }
}

// ---- the page ---------------------------------------------------------------------------------

/**
 * Sets the text, with `quoted lines` as code.
 * @param {HTMLElement} element
 * @param {string} text
 */
function setProse(element, text) {
  // A line may contain backticks itself, so only whole lines count.
  const quotes = data.runs.slice(1).map(({ quote }) => quote.replace(/[^\w\s]/g, "\\$&"));
  const parts = quotes.length === 0 ? [text] : text.split(new RegExp(`(${quotes.join("|")})`));
  element.replaceChildren(...parts.map((part, index) =>
    index % 2 ? d3.create("code").text(part.slice(1, -1)).node() : part));
}

function showRows() {
  const level = detailChoice.value;
  rows = [];
  afterOmission = new Set();
  drawnArea = "";
  let omits = false;
  events.forEach((event, index) => {
    omits ||= event.number !== (events[index - 1]?.number ?? 0) + 1;
    const shown = level === "chain" ? data.chain.includes(event.number) : !event.minor;
    const isLandmark = event.named || (event.fault && !event.minor);
    if (followed ? event.connection !== followed && !isLandmark
                 : !shown && level !== "all" && event.number !== difference) return;
    if (omits && level !== "chain") afterOmission.add(event.number);
    omits = false;
    rows.push(event);
  });
  at("sheet").style.height = `${rows.length * rowHeight}px`;
  select(rowOf(selected));
}

/** @param {number} original the first difference to mark if the original run is selected */
function showRun(original) {
  run = data.runs[runChoice.selectedIndex];
  events = run.packed.map(unpack);
  followed = 0;  // each run has its own numbers
  difference = run.difference ?? original;
  selected = difference || events.filter((each) => each.named).at(-1)?.number || 0;
  const hasChain = run === data.runs[0] && data.chain.length > 0;
  detailChoice.options[0].disabled = !hasChain;
  if (!hasChain && detailChoice.value === "chain") detailChoice.value = "usual";
  const many = d3.format(","), missing = run.total - events.length;
  setProse(at("about"), (run.text ?? "") + (missing === 0 ? "" :
    ` Left out: ${many(missing)} of ${many(run.total)} events, those farthest from the key events.`
  ));
  showRows();
}

/** @param {Export} format */
function download({ name, file, text }) {
  at("status").textContent =
    text === undefined ? `Too large for this page. Run "why" with --format ${name}.` : "";
  if (text === undefined) return;
  const address = URL.createObjectURL(new Blob([text]));
  d3.create("a").attr("href", address).attr("download", file).node().click();
  URL.revokeObjectURL(address);
}

/** @param {HTMLElement} button */
async function copy(button) {
  const source = at(button.dataset.copy);
  getSelection().selectAllChildren(source);
  try {
    await navigator.clipboard.writeText(source.textContent);
    button.textContent = "Copied";
  } catch {
    button.textContent = "Press Ctrl+C";  // a page served over plain HTTP has no clipboard
  }
  setTimeout(() => { button.textContent = "Copy"; }, 2000);
}

function showLegend() {
  const entries = {
    "arrow": "message", "arrow lost fault": "lost", "arrow late": "late",
    "arrow copy": "duplicate", "arrow altered": "altered", "dot is-note": "note",
    "dot is-disk": "disk", "dot fault": "fault", "down": "down", "paused": "paused",
    "partition": "partition", "idle": "idle time skipped", "arrow faint": "not in the causal past",
  };
  for (const [style, name] of Object.entries(entries)) {
    const entry = d3.select("#legend").append("span");
    entry.append("svg").attr("aria-hidden", true).append("path").attr("class", style)
      .attr("d", style.startsWith("dot") ? "M22 7h0" : "M0 7h26");
    entry.node().append(name);
  }
  d3.select("#legend").append("b").text("matches the violation");
}

document.title = document.querySelector("h1").textContent = data.headline;
at("because").textContent = data.because;
at("schedule").textContent = data.schedule;
at("replay").textContent = data.replay;
for (const text of data.paragraphs) setProse(d3.select("#findings").append("p").node(), text);
data.files.forEach(showFile);
if (data.story) {
  detailChoice.value = "chain";  // the disk operations of programs would hide their requests
  const card = d3.select("#threads").append("section").attr("class", "card");
  card.append("h2").text(data.storyHeading);
  card.append("pre").attr("id", "story").attr("tabindex", 0).text(data.story);
}
for (const { node, turns } of data.threads) {
  const threads = d3.sort(new Set(turns.map((each) => each.thread).filter((each) => each !== 0)));
  const card = d3.select("#threads").append("section").attr("class", "card");
  card.append("h2").text(`Threads of ${node} and their system calls`);
  const table = card.append("table");
  const head = table.append("tr");
  for (const title of ["ms", ...threads.map((each) => `thread ${each}`)])
    head.append("th").attr("scope", "col").text(title);
  for (const turn of turns) {
    const row = table.append("tr");
    row.append("td").text(turn.thread ? (turn.time_ns / 1e6).toFixed(3) : turn.text);
    for (const thread of threads) {
      const cell = row.append("td");
      if (thread === turn.thread) cell.classed("stall", turn.is_stall).text(turn.text);
    }
  }
}
for (const { line, verdict } of data.runs)
  runChoice.add(new Option(line ? `without ${line} (${verdict})` : "original"));
for (const format of data.exports)
  d3.select("#exports").append("button").text(format.name).on("click", () => download(format));
const bars = data.exports.find((each) => each.name === "history-svg").text;
at("history").append(bars ? new DOMParser().parseFromString(bars, "image/svg+xml").documentElement
                          : "Too large for this page.");
for (const button of document.querySelectorAll("button")) {
  if (button.dataset.copy) button.onclick = () => copy(button);
}
runChoice.onchange = () => showRun(run.original ?? 0);
detailChoice.onchange = () => {
  followed = 0;
  showRows();
};
view.onkeydown = step;
view.onscroll = window.onresize = draw;
window.onbeforeprint = window.onafterprint = ({ type }) => {
  printing = type === "beforeprint";
  draw();
};
showLegend();
showRun(data.runs.find((each) => each.fault && each.verdict === "holds")?.original ?? 0);
view.focus({ preventScroll: true });
