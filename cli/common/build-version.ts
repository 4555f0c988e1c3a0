/** Names this build of the package, for recordings and for remote workers. */

import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PACKAGE_ROOT, PACKAGE_VERSION } from './package-root.ts'

export function hashFiles(files: Iterable<string>): string {
  const hash = createHash('sha256')
  // An `InputWatcher` hashes each file that is read, and ignores a path that is given as a Buffer.
  for (const file of files) hash.update(`${readFileSync(Buffer.from(file), 'latin1').replaceAll('\r\n', '\n')}\0`)
  return hash.digest('hex')
}

let buildVersion: string | undefined

/** Returns the package version with a digest of its code, because two builds of one version can differ. */
export function getBuildVersion(): string {
  buildVersion ??= `${PACKAGE_VERSION}+${digestPackage().slice(0, 8)}`
  return buildVersion
}

function digestPackage(): string {
  // A build stores the digest of its sources.
  if (!import.meta.url.endsWith('.ts')) return hashFiles([join(PACKAGE_ROOT, 'dist/code.sha256')])
  const files = ['cli', 'machines', 'runtime'].flatMap((folder) =>
    readdirSync(join(PACKAGE_ROOT, folder), { recursive: true, encoding: 'utf8' })
      .filter((file) => /\.[jt]s$/.test(file))
      .map((file) => join(PACKAGE_ROOT, folder, file)),
  )
  return hashFiles(files.sort())
}
