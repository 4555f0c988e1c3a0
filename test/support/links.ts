/** Checks that relative links in the documentation point to existing files and headings. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { memoize } from '#base/collections/memoize'
import { listDocPages, slugify } from '#cli/dev/site/doc-links'

const readProse = (page: string): string => readFileSync(page, 'utf8').replace(/^```.*?^```/gms, '')

function listRelativeLinks(page: string): string[] {
  const withoutCode = readProse(page).replace(/`[^`\n]*`/g, '')
  const links = withoutCode.match(/(?<=\]\()[^)\s]+/g) ?? []
  return links.filter((link) => !URL.canParse(link))
}

/** Returns the anchors that GitHub derives from the page's headings. */
function listAnchors(page: string): string[] {
  const headings = readProse(page).match(/(?<=^#+ ).+/gm) ?? []
  const slugs = headings.map(slugify)
  const counts = new Map<string, number>()
  const numbered = slugs.map((slug) => {
    const count = counts.get(slug) ?? 0
    counts.set(slug, count + 1)
    return count === 0 ? slug : `${slug}-${count}`
  })
  return [...numbered, ...(readProse(page).match(/(?<=<a id=")[^"]+/g) ?? [])]
}

const getAnchors = memoize(listAnchors)

/** Whether the file and the heading that `link` names exist. The link is relative to `page`. */
export function isResolvable(page: string, link: string): boolean {
  const [path, anchor] = link.split('#').map(decodeURIComponent)
  const target = path ? join(dirname(page), path) : page
  return existsSync(target) && (!anchor || !target.endsWith('.md') || getAnchors(target).includes(anchor))
}

export function findBrokenLinks(root: string): { page: string; link: string }[] {
  const pages = listDocPages(root).map((page) => join(root, page))
  const links = pages.flatMap((page) => listRelativeLinks(page).map((link) => ({ page, link })))
  if (links.length < pages.length) throw new Error(`only ${links.length} links found in ${root}`)
  return links.filter(({ page, link }) => !isResolvable(page, link))
}
