// Turns an SVG, or an image that is too large, into a PNG before it is uploaded as the logo. The server has no image codec.

// Three times the size on the sign-in page, for phones.
const MAX_WIDTH = 720;
const MAX_HEIGHT = 192;

const field = document.getElementById("logo");
const hint = document.getElementById("logo-hint");
const maxBytes = Number(field.dataset.maxBytes);
const acceptedTypes = field.accept.split(",");

// As an image, an SVG runs no scripts and loads nothing. The content policy allows `data:` URLs, but not `blob:`.
const decode = async (file) => {
  const image = new Image();
  image.src = await new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(reader.result);
    reader.onerror = reject;
    reader.readAsDataURL(file);
  });
  await image.decode();
  return image;
};

const convert = async (file) => {
  const image = await decode(file);
  // An SVG may have no size.
  const width = image.naturalWidth || MAX_WIDTH;
  const height = image.naturalHeight || MAX_HEIGHT;
  const maxScale = file.type === "image/svg+xml" ? Infinity : 1;

  for (let scale = Math.min(MAX_WIDTH / width, MAX_HEIGHT / height, maxScale); ; scale *= 0.8) {
    const canvas = document.createElement("canvas");
    canvas.width = Math.max(1, Math.round(width * scale));
    canvas.height = Math.max(1, Math.round(height * scale));
    const context = canvas.getContext("2d");
    context.imageSmoothingQuality = "high";
    context.drawImage(image, 0, 0, canvas.width, canvas.height);

    const png = await new Promise((resolve) => canvas.toBlob(resolve));
    if (png.size <= maxBytes) return new File([png], file.name.replace(/(\.\w+)?$/, ".png"), { type: png.type });
  }
};

let conversion = null;

const replace = async (file) => {
  const png = await convert(file).catch(() => null);
  // The user has chosen another file in the meantime.
  if (field.files[0] !== file) return;

  if (png) {
    const transfer = new DataTransfer();
    transfer.items.add(png);
    field.files = transfer.files;
  } else {
    field.setCustomValidity("This file cannot be read as an image. Choose a PNG, JPEG, WebP or SVG file.");
    field.reportValidity();
  }
  conversion = null;
};

field.addEventListener("change", (event) => {
  // console.js would reject a large file.
  event.stopPropagation();
  field.setCustomValidity("");

  const [file] = field.files;
  const isReady = !file || (file.size <= maxBytes && acceptedTypes.includes(file.type));
  conversion = isReady ? null : replace(file);
});

field.form.addEventListener("submit", (event) => {
  if (!conversion) return;

  event.preventDefault();
  event.stopPropagation();
  conversion.then(() => field.form.requestSubmit());
});

field.accept += ",image/svg+xml";
if (hint.matches(".hint")) hint.textContent = "A PNG, JPEG, WebP or SVG file. Large images are scaled down.";
