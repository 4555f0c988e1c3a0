/**
 * Removes the links to source code for `npm pack` and `npm publish`, which can pack a file only from its own path.
 * With `--restore`, or at the next run if packing failed, the links are put back.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { unlinkSources, unlinkSourcesInPlace } from './doc-links.ts'

const BACKUP = '.unpacked-docs.json'

if (existsSync(BACKUP)) {
  for (const [page, original] of Object.entries<string>(JSON.parse(readFileSync(BACKUP, 'utf8')))) {
    const isUnedited =
      existsSync(page) && [original, unlinkSources(page, original)].includes(readFileSync(page, 'utf8'))
    if (isUnedited) writeFileSync(page, original)
    else console.warn(`${page} changed after it was packed, so its links to source code were not restored`)
  }
  rmSync(BACKUP)
}
if (!process.argv.includes('--restore'))
  unlinkSourcesInPlace('.', (originals) => writeFileSync(BACKUP, JSON.stringify(originals)))
