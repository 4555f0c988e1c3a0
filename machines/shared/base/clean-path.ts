/** Removes empty and dot segments, like Go's `path.Clean`. The result is absolute. */
export function cleanPath(path = ''): string {
  const segments: string[] = []
  for (const segment of path.split('/'))
    if (segment === '..') segments.pop()
    else if (segment !== '' && segment !== '.') segments.push(segment)
  return `/${segments.join('/')}`
}
