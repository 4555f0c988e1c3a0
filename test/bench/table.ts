/** Prints a table in Markdown, row by row. */

export function printHeader(...titles: string[]): void {
  printRow(...titles)
  console.log(`|${'---|'.repeat(titles.length)}`)
}

export function printRow(...cells: (string | number)[]): void {
  console.log(`| ${cells.join(' | ')} |`)
}
