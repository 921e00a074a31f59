"use strict";
const data = JSON.parse(document.getElementById("data").textContent);
const { snapshots, drawn } = data;
const total = snapshots[0].parents.length;
const unreached = -1, absent = -2;  // in the place of a parent
const nodeName = (place) => `n${place + 1}`;
const many = d3.format(",");
const at = (id) => document.getElementById(id);
const slider = /** @type {HTMLInputElement} */ (at("slider"));
const placeInView = new Map(drawn.map((place, index) => [place, index]));

// ---- what follows from the data ---------------------------------------------------------------

/// Hops to each node, and to how many each hands the message on.
function broadcastOf({ parents }) {
  const hops = new Int32Array(total).fill(-1), fanout = new Int32Array(total);
  const depth = (place) => {
    const way = [];
    while (hops[place] < 0 && parents[place] !== place) { way.push(place); place = parents[place]; }
    if (parents[place] === place) hops[place] = 0;
    for (let known = hops[place]; way.length;) hops[way.pop()] = ++known;
  };
  parents.forEach((parent, place) => {
    if (parent < 0) return;
    depth(place);
    if (parent !== place) ++fanout[parent];
  });
  const reached = d3.range(total).filter((place) => parents[place] >= 0);
  return { hops, fanout, reached, root: reached.find((place) => parents[place] === place) };
}
const countsOf = (values) => {
  const counts = [];
  for (const each of values) counts[each] = (counts[each] || 0) + 1;
  return Array.from(counts, (each) => each || 0);
};
const meanOf = (counts) => d3.sum(counts, (each, value) => each * value) / (d3.sum(counts) || 1);

for (const each of snapshots) {
  Object.assign(each, broadcastOf(each));
  each.there = each.parents.filter((parent) => parent !== absent).length;
  each.charts = {
    degrees: each.shape.degrees,
    paths: each.shape.paths,
    hops: countsOf(each.reached.map((place) => each.hops[place])),
    fanout: countsOf(each.reached.map((place) => each.fanout[place])),
  };
  each.linked = each.views.map((view) => new Set(view));
}

// ---- canvases ---------------------------------------------------------------------------------

let now = data.healthy, chosen = null;
const nodes = drawn.map((place) => ({ place }));
let colours = {};
function readColours() {
  const style = getComputedStyle(document.documentElement);
  for (const each of ["ink", "soft", "line", "main", "alarm", "pale", "panel"])
    colours[each] = style.getPropertyValue(`--${each}`).trim();
}

/// A square from -1 to 1 in both directions, sharp on every screen.
function paper(id) {
  const canvas = /** @type {HTMLCanvasElement} */ (at(id));
  const side = canvas.clientWidth, ratio = window.devicePixelRatio || 1;
  canvas.width = canvas.height = Math.round(side * ratio);
  const pen = canvas.getContext("2d"), unit = canvas.width / 2;
  pen.setTransform(unit, 0, 0, unit, unit, unit);
  return { pen, pixel: 2 / side };
}
function dot(pen, { x, y }, radius, fill, edge) {
  pen.beginPath();
  pen.arc(x, y, radius, 0, 2 * Math.PI);
  if (fill) { pen.fillStyle = fill; pen.fill(); }
  if (edge) { pen.strokeStyle = edge; pen.stroke(); }
}
function lines(pen, pairs, colour, width, alpha) {
  pen.beginPath();
  for (const [a, b] of pairs) { pen.moveTo(a.x, a.y); pen.lineTo(b.x, b.y); }
  Object.assign(pen, { strokeStyle: colour, lineWidth: width, globalAlpha: alpha });
  pen.stroke();
  pen.globalAlpha = 1;
}

function drawGraph() {
  const { pen, pixel } = paper("graph"), moment = snapshots[now];
  const mutual = [], single = [], own = [];
  moment.views.forEach((view, index) => {
    for (const other of view) {
      const there = placeInView.get(other);
      if (there === undefined || there === index) continue;
      const back = moment.linked[there].has(drawn[index]), pair = [nodes[index], nodes[there]];
      if (!back) single.push(pair); else if (index < there) mutual.push(pair);
      if (drawn[index] === chosen || other === chosen) own.push(pair);
    }
  });
  const crowd = Math.min(1, 900 / (mutual.length + single.length + 1));
  lines(pen, mutual, colours.soft, pixel * 0.8, 0.12 + 0.4 * crowd);
  lines(pen, single, colours.alarm, pixel, 0.25 + 0.4 * crowd);
  lines(pen, own, colours.ink, pixel * 1.6, 1);
  const radius = pixel * (nodes.length > 600 ? 2 : 3.5);
  pen.lineWidth = pixel;
  nodes.forEach((node) => {
    const parent = moment.parents[node.place];
    if (parent === absent) dot(pen, node, radius, null, colours.pale);
    else dot(pen, node, parent < 0 ? radius * 1.5 : radius, parent < 0 ? colours.alarm : colours.main);
    if (node.place === chosen) dot(pen, node, radius * 2.4, null, colours.ink);
  });
}

/// The drawn nodes that were reached, and all between them and the root.
function treeOf(moment) {
  if (moment.tree) return moment.tree;
  const taken = new Set();
  for (let place of drawn) {
    while (moment.parents[place] >= 0 && !taken.has(place)) {
      taken.add(place);
      place = moment.parents[place];
    }
  }
  const up = (place) => (moment.parents[place] === place ? null : moment.parents[place]);
  const root = d3.stratify().id((place) => place).parentId(up)(Array.from(taken));
  d3.tree().size([2 * Math.PI, 1]).separation((a, b) => (a.parent === b.parent ? 1 : 2) / a.depth)(root);
  const all = root.descendants();
  for (const each of all) {
    const angle = each.x, far = 0.95 * each.depth / Math.max(root.height, 1);
    Object.assign(each, { x: far * Math.sin(angle), y: -far * Math.cos(angle), place: each.data });
  }
  return (moment.tree = { all, height: root.height });
}

function drawTree() {
  const { pen, pixel } = paper("tree"), moment = snapshots[now], { all, height } = treeOf(moment);
  pen.lineWidth = pixel;
  for (let ring = 1; ring <= height; ++ring)
    dot(pen, { x: 0, y: 0 }, 0.95 * ring / height, null, colours.line);
  const crowd = Math.min(1, 600 / all.length);
  lines(pen, all.filter((each) => each.parent).map((each) => [each, each.parent]), colours.soft, pixel, 0.3 + 0.4 * crowd);
  const way = [], mine = all.find((each) => each.place === chosen);
  for (let each = mine; each && each.parent; each = each.parent) way.push([each, each.parent]);
  lines(pen, way, colours.ink, pixel * 2, 1);
  for (const each of all) dot(pen, each, pixel * (all.length > 600 ? 1.8 : 3), colours.main);
  if (mine) dot(pen, mine, pixel * 5, null, colours.ink);
  dot(pen, all[0], pixel * 5, colours.ink);
}

/// Places of the nodes, the same at all moments: by the links before the crash, from the tree then.
function layOut() {
  const moment = snapshots[data.healthy];
  const starts = new Map(treeOf(moment).all.map((each) => [each.place, each]));
  const spread = Math.sqrt(nodes.length) * 12;
  for (const node of nodes) {
    const start = starts.get(node.place) || { x: 0, y: 0 };
    node.x = start.x * spread;
    node.y = start.y * spread;
  }
  const links = [];
  moment.views.forEach((view, source) => {
    for (const other of view.slice(0, 30)) {
      const target = placeInView.get(other);
      if (target !== undefined && target !== source) links.push({ source, target });
    }
  });
  const balls = nodes.map(({ x, y }) => ({ x, y }));
  const simulation = d3.forceSimulation(balls).stop()
    .force("link", d3.forceLink(links).distance(14))
    .force("apart", d3.forceManyBody().strength(-14).theta(1.2))
    .force("x", d3.forceX().strength(0.03)).force("y", d3.forceY().strength(0.03))
    .alphaDecay(0.06);
  const fit = () => {
    const middle = { x: d3.mean(balls, (each) => each.x), y: d3.mean(balls, (each) => each.y) };
    const far = d3.max(balls, (each) => Math.hypot(each.x - middle.x, each.y - middle.y)) || 1;
    nodes.forEach((node, index) => {
      node.x = 0.96 * (balls[index].x - middle.x) / far;
      node.y = 0.96 * (balls[index].y - middle.y) / far;
    });
  };
  // In batches, so that the page stays responsive.
  const goOn = () => {
    for (const end = performance.now() + 30; performance.now() < end;) simulation.tick();
    fit();
    drawGraph();
    if (simulation.alpha() > 0.01) requestAnimationFrame(goOn);
  };
  fit();
  requestAnimationFrame(goOn);
}

// ---- charts -----------------------------------------------------------------------------------

/// Bars for shares of a whole; wide ranges are joined. The short lines are the moment before the crash.
function drawBars(id, unit, of) {
  const svg = d3.select(`#${id}`), width = at(id).clientWidth, height = 190;
  const left = 38, right = 6, top = 18, bottom = 38;
  const longest = d3.max(snapshots, (each) => each.charts[id].length);
  const step = Math.ceil(longest / 24);
  const share = (counts) => {
    const sum = d3.sum(counts) || 1;
    return d3.range(Math.ceil(longest / step)).map((bin) => 100 * d3.sum(counts.slice(bin * step, (bin + 1) * step)) / sum);
  };
  const here = share(snapshots[now].charts[id]), before = share(snapshots[data.healthy].charts[id]);
  const x = d3.scaleBand().domain(d3.range(here.length)).range([left, width - right]).padding(0.18);
  const y = d3.scaleLinear().domain([0, d3.max([...here, ...before])]).nice(4).range([height - bottom, top]);
  const rare = Math.ceil(here.length / 10);
  svg.selectAll("*").remove();
  svg.append("g").attr("class", "axis").attr("transform", `translate(${left},0)`)
    .call(d3.axisLeft(y).ticks(4).tickSize(-(width - left - right)).tickPadding(6));
  svg.append("g").attr("class", "axis").attr("transform", `translate(0,${height - bottom})`)
    .call(d3.axisBottom(x).tickValues(x.domain().filter((bin) => bin % rare === 0)).tickSize(0).tickPadding(8)
      .tickFormat((bin) => many(bin * step)));
  svg.append("text").attr("x", 0).attr("y", 10).text(`% of ${of}`);
  svg.append("text").attr("x", width - right).attr("y", height - 4).attr("text-anchor", "end").text(unit);
  const bars = svg.selectAll(".bar").data(here).enter().append("rect").attr("class", "bar")
    .attr("x", (_, bin) => x(bin)).attr("width", x.bandwidth())
    .attr("y", (value) => y(value)).attr("height", (value) => y(0) - y(value));
  bars.append("title").text((value, bin) =>
    `${bin * step}${step > 1 ? ` to ${bin * step + step - 1}` : ""} ${unit}: ${value.toFixed(2)} %`);
  if (now === data.healthy) return;
  svg.selectAll(".before").data(before).enter().filter((value) => value > 0).append("line").attr("class", "before");
  svg.selectAll(".before").each(function (value) {
    const bin = before.indexOf(value);
    d3.select(this).attr("x1", x(bin)).attr("x2", x(bin) + x.bandwidth()).attr("y1", y(value)).attr("y2", y(value));
  });
}

const shareReached = (moment) => 100 * moment.reached.length / moment.there;
function drawCourse() {
  const svg = d3.select("#course"), width = at("course").clientWidth, height = 74, side = 44;
  const x = d3.scaleLinear().domain([0, snapshots.length - 1]).range([side, width - side]);
  const y = d3.scaleLinear().domain([0, 100]).range([height - 8, 20]);
  svg.selectAll("*").remove();
  svg.append("g").attr("class", "axis").attr("transform", `translate(${side - 12},0)`)
    .call(d3.axisLeft(y).tickValues([0, 50, 100]).tickSize(-(width - 2 * side + 24)).tickPadding(6));
  svg.append("text").attr("y", 10).text("% of the nodes that a broadcast reaches");
  svg.append("path").attr("class", "reach").attr("d", d3.line().x((_, index) => x(index)).y((each) => y(shareReached(each)))(snapshots));
  svg.selectAll("circle").data(snapshots).enter().append("circle").attr("r", 4)
    .attr("class", (_, index) => (index === now ? "dot now" : "dot"))
    .attr("cx", (_, index) => x(index)).attr("cy", (each) => y(shareReached(each)))
    .append("title").text((each) => `${each.label}: ${shareReached(each).toFixed(2)} %`);
  svg.on("click", () => show(Math.round(x.invert(d3.mouse(at("course"))[0]))));
  // The thumb, some 16 pixels wide, stands below its point.
  Object.assign(at("slider").style, { marginLeft: `${side - 8}px`, width: `${width - 2 * side + 16}px` });
}

function tellFigures() {
  const moment = snapshots[now], { shape, charts } = moment;
  const isolated = shape.degrees[0] || 0, reached = shareReached(moment);
  const apart = moment.there - shape.largest, oneSided = 100 - shape.symmetry;
  const rows = [
    ["Nodes", many(moment.there), `of ${many(total)}`],
    ["Reached", reached.toFixed(reached === 100 ? 0 : 2), "%", reached < 99],
    ["Cut off from the rest", many(apart), "nodes", apart > 0],
    ["Without neighbours", many(isolated), "nodes", isolated > 0],
    ["One-sided links", oneSided.toFixed(1), "%", oneSided > 1],
    ["Neighbours", meanOf(shape.degrees).toFixed(2), "mean"],
    ["Shortest path", meanOf(shape.paths).toFixed(2), "hops, mean"],
    ["Broadcast", String(charts.hops.length - 1), "hops to the last"],
    ["Messages", (moment.messages / Math.max(moment.reached.length - 1, 1)).toFixed(2), "a delivery"],
    ["Clustering", shape.clustering.toFixed(2), "%"],
  ];
  const boxes = d3.select("#figures").selectAll("div").data(rows);
  const made = boxes.enter().append("div");
  made.append("dt");
  made.append("dd");
  const both = made.merge(boxes);
  both.select("dt").text((row) => row[0]);
  both.select("dd").classed("alarm", (row) => row[3]).text((row) => `${row[1]} `).append("small").text((row) => row[2]);
}

function tellChosen() {
  const moment = snapshots[now];
  if (chosen === null) { at("chosen").textContent = "Click on a node to see its neighbours."; return; }
  const index = placeInView.get(chosen), parent = moment.parents[chosen];
  const way = parent === absent ? "is not there" : parent === unreached ? "was not reached"
    : parent === chosen ? "sent the broadcast"
    : `has the broadcast from ${nodeName(parent)}, after ${moment.hops[chosen]} hops`;
  const view = index === undefined ? null : moment.views[index].filter((each) => each !== chosen);
  at("chosen").textContent = `${nodeName(chosen)} ${way}. `
    + (view ? `${many(view.length)} neighbours${view.length ? ": " : "."}${view.slice(0, 40).map(nodeName).join(", ")}${view.length > 40 ? ", ..." : ""}` : "");
}

// ---- what the reader does ---------------------------------------------------------------------

function draw() {
  drawCourse();
  tellFigures();
  tellChosen();
  drawGraph();
  drawTree();
  drawBars("degrees", "neighbours", "nodes");
  drawBars("paths", "hops", "pairs");
  drawBars("hops", "hops", "nodes reached");
  drawBars("fanout", "nodes", "nodes reached");
  at("reference").textContent = now === data.healthy ? "" : `Short lines: ${snapshots[data.healthy].label}.`;
}
function show(moment) {
  now = Math.max(0, Math.min(snapshots.length - 1, moment));
  const { label, at: time, root } = snapshots[now];
  slider.valueAsNumber = now;
  at("slider").setAttribute("aria-valuetext", label);
  at("moment").textContent = `${label} (${many(Math.round(time * 10) / 10)} s)`;
  at("root").textContent = `from ${nodeName(root)}`;
  draw();
}
function listen(id, all) {
  const near = (event) => {
    const box = at(id).getBoundingClientRect();
    const x = 2 * (event.clientX - box.left) / box.width - 1, y = 2 * (event.clientY - box.top) / box.height - 1;
    const best = d3.scan(all(), (a, b) => Math.hypot(a.x - x, a.y - y) - Math.hypot(b.x - x, b.y - y));
    const node = all()[best];
    return node && Math.hypot(node.x - x, node.y - y) < 20 / box.width ? node.place : null;
  };
  at(id).addEventListener("pointermove", (event) => {
    const place = near(event);
    at("tip").hidden = place === null;
    if (place === null) return;
    at("tip").textContent = nodeName(place);
    Object.assign(at("tip").style, { left: `${event.clientX + 12}px`, top: `${event.clientY + 12}px` });
  });
  at(id).addEventListener("pointerleave", () => { at("tip").hidden = true; });
  at(id).addEventListener("click", (event) => { chosen = near(event); draw(); });
}

document.title = at("about").previousElementSibling.textContent =
  `${data.overlay}: ${many(total)} nodes of ${data.application}`;
at("about").textContent = `Latency ${data.latency}, seed ${data.seed}; times are virtual.`;
at("sample").textContent = drawn.length < total ? `${many(drawn.length)} of ${many(total)} nodes drawn` : "";
slider.max = String(snapshots.length - 1);
slider.addEventListener("input", () => show(slider.valueAsNumber));
document.addEventListener("keydown", (event) => {
  const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
  if (step && event.target !== at("slider")) show(now + step);
});
listen("graph", () => nodes);
listen("tree", () => treeOf(snapshots[now]).all);
window.addEventListener("resize", draw);
window.matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => { readColours(); draw(); });
readColours();
layOut();
show(now);
