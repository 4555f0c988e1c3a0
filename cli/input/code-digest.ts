/** Identifies the user's code by a digest. */

import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { hashFiles } from '../common/build-version.ts'
import { isFile } from '../common/confine.ts'
import { createImportResolver, isInstalledFile } from './import-resolver.ts'

const IMPORT = /\b(?:from|import|require)\s*\(?\s*['"]([^'"\n]+)['"]/g

/** Returns a digest of a module, and of all that it imports from the user's project. */
export const digestModule = (entry: string): string => hashFiles(listModuleFiles(entry))

/** Returns the absolute paths of a module, and of all that it imports from the user's project. */
export function listModuleFiles(entry: string): Set<string> {
  const files = new Set([resolve(entry)])
  for (const file of files) {
    const resolveImport = createImportResolver(file)
    for (const [, specifier = ''] of readFileSync(file, 'utf8').matchAll(IMPORT)) {
      const found = resolveImport(specifier)
      if (found !== undefined && isFile(found) && !isInstalledFile(found)) files.add(found)
    }
  }
  return files
}
