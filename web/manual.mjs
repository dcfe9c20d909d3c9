// Renders docs/guide and docs/reference to static pages, which the server embeds under /docs.
import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import MarkdownIt from 'markdown-it';

const REPOSITORY = fileURLToPath(new URL('..', import.meta.url));
const SECTIONS = { Guide: 'docs/guide', Reference: 'docs/reference' };
const EXTERNAL = /^[a-z]+:/;

const read = (path) => readFileSync(join(REPOSITORY, path));
const indexOf = (directory) => directory + '/README.md';
const urlOf = (path) => '/' + path.replace(/(\/README)?\.md$/, '');
const plainText = (inline) => inline.children.map((token) => token.content).join('');
/** GitHub's anchor for a heading, so that the same links work in both places. */
const anchorOf = (title) =>
  title
    .toLowerCase()
    .replace(/[^\p{L}\p{N}_ -]/gu, '')
    .trim()
    .replaceAll(' ', '-');

const markdown = new MarkdownIt({ html: true });
const { escapeHtml } = markdown.utils;
const withoutComments = (tokens, i) => escapeHtml(tokens[i].content.replace(/<!--.*?-->/gs, ''));
Object.assign(markdown.renderer.rules, {
  html_block: withoutComments,
  html_inline: withoutComments,
  table_open: () => '<div class="table" tabindex="0"><table>',
  table_close: () => '</table></div>',
});

/** The Markdown files of the manual, relative to the repository. */
export const manualSources = () =>
  Object.values(SECTIONS).flatMap((directory) =>
    readdirSync(join(REPOSITORY, directory), { recursive: true })
      .filter((name) => name.endsWith('.md'))
      .sort()
      .map((name) => join(directory, name)),
  );

/** Points links and images at their served URLs. A link to a file that is not served becomes text. */
function rewriteLinks(tokens, page, sources, addImage) {
  const resolve = (name) => (name ? join(dirname(page.path), name) : page.path);
  for (const [i, token] of tokens.entries()) {
    if (token.type === 'image') {
      const path = resolve(token.attrGet('src'));
      token.attrSet('src', addImage(basename(path), read(path)));
    }
    if (token.type !== 'link_open' || EXTERNAL.test(token.attrGet('href'))) continue;
    const [name, anchor] = token.attrGet('href').split('#');
    const target = resolve(name);
    if (sources.includes(target)) {
      token.attrSet('href', urlOf(target) + (anchor ? '#' + anchor : ''));
      page.links.add(target);
    } else {
      token.tag = tokens.slice(i).find(({ type }) => type === 'link_close').tag = 'cite';
      token.attrs = [['title', `${target} in the source tree`]];
    }
  }
}

function parsePage(path, sources, addImage) {
  const page = { path, title: '', headings: [], links: new Set() };
  const tokens = markdown.parse(String(read(path)), {});
  const repeats = new Map();
  for (const [i, token] of tokens.entries()) {
    if (token.type === 'inline') rewriteLinks(token.children, page, sources, addImage);
    // The Content Security Policy forbids the style attribute that aligns a table cell.
    const alignment = token.attrGet('style')?.split(':')[1];
    if (alignment) token.attrs = [['class', alignment]];
    if (token.type !== 'heading_open') continue;
    const title = plainText(tokens[i + 1]);
    const anchor = anchorOf(title);
    const count = repeats.get(anchor) ?? 0;
    const id = count ? `${anchor}-${count}` : anchor;
    repeats.set(anchor, count + 1);
    token.attrSet('id', id);
    page.title ||= title;
    if (token.tag === 'h2') page.headings.push({ id, title });
  }
  return { ...page, body: markdown.renderer.render(tokens, markdown.options, {}) };
}

const link = (url, title, isCurrent) =>
  `<a href="${url}"${isCurrent ? ' aria-current="true"' : ''}>${escapeHtml(title)}</a>`;
const list = (items) => `<ul>${items.map((item) => `<li>${item}</li>`).join('')}</ul>`;

/** The pages of a section in the order of its index, with the headings of the current page. */
function contents(page, directory, pages) {
  const headings = list(page.headings.map(({ id, title }) => link('#' + id, title)));
  const entry = (path) =>
    link(urlOf(path), pages.get(path).title, path === page.path) +
    (path === page.path ? headings : '');
  const { links } = pages.get(indexOf(directory));
  return list([...links].filter((path) => path.startsWith(directory)).map(entry));
}

/**
 * Returns [{urls, html}]. `template` has the placeholders %title%, %sections%, %contents% and %body%.
 * `addImage(name, bytes)` stores an image and returns its URL.
 */
export function renderManual(template, addImage) {
  const sources = manualSources();
  const pages = new Map(sources.map((path) => [path, parsePage(path, sources, addImage)]));
  return [...pages.values()].map((page) => {
    const section = Object.values(SECTIONS).find((directory) => page.path.startsWith(directory));
    const parts = {
      title: escapeHtml(page.title),
      sections: Object.entries(SECTIONS)
        .map(([title, directory]) => link('/' + directory, title, directory === section))
        .join(''),
      contents: contents(page, section, pages),
      body: page.body,
    };
    const urls = [urlOf(page.path)];
    if (page.path === indexOf(section)) urls.push(urls[0] + '/');
    if (page.path === indexOf(SECTIONS.Guide)) urls.push('/docs', '/docs/');
    return { urls, html: template.replace(/%(\w+)%/g, (_, name) => parts[name]) };
  });
}
