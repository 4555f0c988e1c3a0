/**
 * Replaces the section of a handwritten page that is generated from the file `source`.
 *
 * @throws When the page lacks the comments that delimit the section.
 */
export function replaceSection(page: string, source: string, text: string): string {
  const section = new RegExp(`(<!-- BEGIN generated from ${source}.*?-->\\n).*?(<!-- END generated -->)`, 's')
  if (!section.test(page)) throw new Error(`the section for ${source}: restore the BEGIN and END generated comments`)
  return page.replace(section, (_, begin: string, end: string) => `${begin}\n${text}\n${end}`)
}
