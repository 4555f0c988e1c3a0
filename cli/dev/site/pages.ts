/** Derives the pages and the sidebar of the site from the Markdown in the repository. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { listDocFiles, listDocPages, replaceLinks, unlinkSources } from './doc-links.ts'

const INDEX = 'docs/README.md'
/** Unlike the package, the site has the pages for contributors. */
const INTERNALS = '\n## For contributors\n\n- [Internals](internals/README.md)\n'
const GALLERY = 'docs/reference/statecharts/README.md'
/** These pages list the pages that a search should find instead. */
const EXCLUDED_FROM_SEARCH = /^docs\/reference\/(api|statecharts)\/(.*\/)?README\.md$/
const HIGHLIGHTED_LANGUAGES = ['go', 'js', 'json', 'ts', 'yaml']

export const isImage = (path: string): boolean => /\.(svg|png|gif)$/.test(path)

/** Returns the page that shows a file or folder. */
function toSitePage(root: string, path: string): string {
  if (path.endsWith('.md')) return path.replace(/(^|\/)README\.md$/, '$1index.md')
  // VitePress would take `web.yaml.html` for the file `web.yaml`.
  return statSync(join(root, path)).isDirectory() ? `${path}/index.md` : `${path.replace(/\.(\w+)$/, '-$1')}.md`
}

/** Returns the Markdown of each page, by its path in the site. */
export function renderSitePages(root: string): Map<string, string> {
  const pages = new Map<string, string>()
  const linkedPaths = new Set<string>()
  for (const page of listDocPages(root)) {
    const source = unlinkSources(page, readFileSync(join(root, page), 'utf8')) + (page === INDEX ? INTERNALS : '')
    const markdown = replaceLinks(page, page === GALLERY ? addThumbnails(root, source) : source, (link) => {
      if (isImage(link.path) || link.path === page) return undefined
      const { path, fragment } = link
      linkedPaths.add(path)
      return `[${link.text}](/${toSitePage(root, path)}${fragment})`
    })
    const frontmatter = {
      ...(EXCLUDED_FROM_SEARCH.test(page) && { search: false }),
      ...(page === GALLERY && { pageClass: 'gallery' }),
    }
    pages.set(toSitePage(root, page), withFrontmatter(frontmatter, markdown))
  }
  for (const path of linkedPaths)
    if (!pages.has(toSitePage(root, path))) pages.set(toSitePage(root, path), renderListing(root, path))
  return pages
}

const withFrontmatter = (fields: object, markdown: string): string =>
  `---\n${JSON.stringify(fields)}\n---\n\n${markdown}`

const addThumbnails = (root: string, markdown: string): string =>
  markdown.replaceAll(/^- ([^[\n]*)(\[[\w-]+\]\(([\w-]+)\.md\)):?/gm, (_, prefix: string, link: string, id: string) => {
    const flow = `flow-${id}.svg`
    const image = existsSync(join(root, posix.dirname(GALLERY), flow)) ? flow : `${id}.svg`
    return `- <a href="${id}.html" tabindex="-1" aria-hidden="true"><img src="${image}" alt="" loading="lazy"></a>${prefix}${link}<br>`
  })

/** Shows an example file, or every file of an example folder. */
function renderListing(root: string, path: string): string {
  const renderFile = (file: string): string => {
    if (isImage(file)) return `![](${posix.relative(path, file)})`
    const language = HIGHLIGHTED_LANGUAGES.find((extension) => file.endsWith(`.${extension}`)) ?? 'text'
    return `~~~~${language}\n${readFileSync(join(root, file), 'utf8').trimEnd()}\n~~~~`
  }
  const isFile = (file: string): boolean => statSync(join(root, file)).isFile()
  const blocks = isFile(path)
    ? [renderFile(path)]
    : listDocFiles(root)
        .filter((file) => file.startsWith(`${path}/`) && isFile(file))
        .flatMap((file) => [`## ${posix.relative(path, file)}`, renderFile(file)])
  return withFrontmatter({ search: false }, [`# ${path}`, ...blocks].join('\n\n'))
}

/** Returns a group for each section of the documentation's index, with an item for each link in it. */
export function createSidebar(index: string) {
  const [, ...sections] = index.split(/^## /m)
  return sections.map((section) => ({
    text: section.slice(0, section.indexOf('\n')),
    collapsed: false,
    items: [...section.matchAll(/\[([^\]]+)\]\((\/[^)]+)\)/g)].map(([, text = '', link = '']) => ({
      text: text.replace(/^[a-z]/, (letter) => letter.toUpperCase()).replaceAll('`', ''),
      link: link.replace(/(index)?\.md(?=#|$)/, ''),
    })),
  }))
}
