/** Reads and rewrites the links of the documentation, for the site and the link checker. */
import { readdirSync } from 'node:fs'
import { join, posix } from 'node:path'

export interface DocLink {
  readonly text: string
  /** The linked file or folder, relative to the root. */
  readonly path: string
  /** Starts with `#`, or is empty. */
  readonly fragment: string
}

/** Matches code or a Markdown link. Code is matched first, so that links inside it are skipped. */
const CODE_OR_LINK = /^ *```.*?^ *```|`[^`\n]*`|(?<!\\)\[((?:`[^`\n]*`|\\.|[^[\]`\\])*)\]\(([^)\s]+)\)/gms

/** Lists the files that the site publishes, relative to `root`, with forward slashes. */
export const listDocFiles = (root: string): string[] => [
  'README.md',
  ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .map((file) => `docs/${file.replaceAll('\\', '/')}`)
    .sort(),
]

export const listDocPages = (root: string): string[] => listDocFiles(root).filter((file) => file.endsWith('.md'))

/** Replaces each relative link or image of `page` with the result of `replace`. Undefined keeps it. */
export const replaceLinks = (page: string, markdown: string, replace: (link: DocLink) => string | undefined): string =>
  markdown.replaceAll(CODE_OR_LINK, (match, text: string, target: string | undefined) => {
    if (target === undefined || URL.canParse(target)) return match
    const [file, anchor] = target.split('#').map(decodeURIComponent)
    const path = file ? posix.join(posix.dirname(page), file).replace(/\/$/, '') : page
    return replace({ text, path, fragment: anchor ? `#${anchor}` : '' }) ?? match
  })

/** Returns the anchor that GitHub derives from a heading. */
export const slugify = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\d_ -]/gu, '')
    .replaceAll(' ', '-')

const PUBLISHED_PATH = /^(docs(\/|$)|README\.md$|LICENSE$)/

/** Replaces each link to source code, which is not published, with its path in the repository. */
export const unlinkSources = (page: string, markdown: string): string =>
  replaceLinks(page, markdown, ({ text, path }) => {
    if (PUBLISHED_PATH.test(path)) return undefined
    const name = text.replaceAll('`', '').replace(/\/$/, '')
    const isFileName = name !== text || /[./]/.test(name)
    return isFileName && `/${path}`.endsWith(`/${name}`) ? `\`${path}\`` : `${text} (\`${path}\`)`
  })
