// Keeps the preview of a theme current while its form changes, and warns of text with too little contrast.

const DELAY_MS = 250;
const DESKTOP_WIDTH = 1100;
const PHONE_WIDTH = 360;
// WCAG 2.2, level AA.
const MIN_CONTRAST = 4.5;

const form = /** @type {HTMLFormElement} */ (document.getElementById("theme"));
const update = /** @type {HTMLButtonElement} */ (document.getElementById("update-preview"));
const phone = /** @type {HTMLInputElement} */ (document.getElementById("phone"));
const warning = /** @type {HTMLElement} */ (document.getElementById("contrast"));
const screen = /** @type {HTMLElement} */ (document.querySelector(".screen"));

// The frame has the width of a real screen, so that the layout is the one that users get.
const fit = () => {
  const width = phone.checked ? PHONE_WIDTH : DESKTOP_WIDTH;
  screen.style.setProperty("--width", `${width}px`);
  screen.style.setProperty("--scale", String(Math.min(1, screen.clientWidth / width)));
};

// A canvas reads every notation of a color.
const canvas = /** @type {CanvasRenderingContext2D} */ (
  document.createElement("canvas").getContext("2d", { willReadFrequently: true })
);
/** @param {string[]} layers From the bottom to the top. */
const luminanceOf = (layers) => {
  for (const color of ["#fff", ...layers]) {
    canvas.fillStyle = color;
    canvas.fillRect(0, 0, 1, 1);
  }
  const [red, green, blue] = [...canvas.getImageData(0, 0, 1, 1).data]
    .map((part) => part / 255)
    .map((part) => (part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4));
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
};

/** @param {Element} element */
const contrastOf = (element) => {
  const backgrounds = [];
  for (let one = /** @type {Element | null} */ (element); one; one = one.parentElement) {
    backgrounds.unshift(getComputedStyle(one).backgroundColor);
  }

  const ground = luminanceOf(backgrounds) + 0.05;
  const text = luminanceOf([...backgrounds, getComputedStyle(element).color]) + 0.05;
  return Math.max(ground, text) / Math.min(ground, text);
};

/** @param {Element} element */
const showsText = (element) =>
  element.checkVisibility() && [...element.childNodes].some((node) => node.nodeType === Node.TEXT_NODE && node.nodeValue?.trim());

/** @param {HTMLIFrameElement} frame */
const checkContrast = (frame) => {
  const elements = [...(frame.contentDocument?.querySelectorAll("body *") ?? [])].filter(showsText);
  const texts = elements.map((element) => ({ contrast: contrastOf(element), text: element.textContent.trim() }));
  const [worst] = texts.sort((one, other) => one.contrast - other.contrast);

  warning.hidden = !worst || worst.contrast >= MIN_CONTRAST;
  if (warning.hidden) return;

  const ratio = Math.floor(worst.contrast * 10) / 10;
  const message = `“${worst.text.slice(0, 60)}” has a contrast of ${ratio} to 1. Text needs ${MIN_CONTRAST} to 1.`;
  warning.querySelector("p")?.replaceChildren(message);
};

// A new frame loads unseen, and then replaces the old one. So nothing flickers, and the browser's history gets no entry.
let serial = 0;
const reload = () => {
  screen.querySelector(".loading")?.remove();
  const frame = document.createElement("iframe");
  frame.name = update.formTarget = `preview-${++serial}`;
  frame.title = screen.querySelector("iframe")?.title ?? "";
  frame.className = "loading";
  screen.append(frame);

  frame.addEventListener("load", () => {
    screen.querySelector("iframe:not(.loading)")?.remove();
    frame.className = "";
    checkContrast(frame);
  }, { once: true });
  form.requestSubmit(update);
};

let timer = 0;
document.addEventListener("input", (event) => {
  if (/** @type {HTMLInputElement} */ (event.target).form !== form) return;

  clearTimeout(timer);
  timer = setTimeout(reload, DELAY_MS);
});

// A color may be empty, which a picker alone cannot say.
for (const field of /** @type {NodeListOf<HTMLInputElement>} */ (form.querySelectorAll("[data-color]"))) {
  const picker = document.createElement("input");
  picker.type = "color";
  picker.ariaLabel = `Pick: ${field.labels?.[0].textContent}`;
  const follow = () => (picker.value = /^#[0-9a-f]{6}$/i.test(field.value) ? field.value : field.placeholder);
  follow();
  field.addEventListener("input", follow);
  picker.addEventListener("input", () => (field.value = picker.value));

  const row = document.createElement("div");
  row.className = "row";
  field.replaceWith(row);
  row.append(picker, field);
}

update.hidden = true;
phone.parentElement?.removeAttribute("hidden");
phone.addEventListener("change", fit);
new ResizeObserver(fit).observe(screen);
reload();
