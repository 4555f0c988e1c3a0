/**
 * A module hook (`node --import`) that resolves the package's name to its source. The example scenarios import it by
 * name, and must get the same simulator as the soak instead of the build.
 */
import { createRequire } from 'node:module'
import { registerHooks } from '../support/register-hooks.js'

const { paths } = createRequire(import.meta.url)('../../tsconfig.json').compilerOptions

registerHooks(import.meta.url, { resolve })

export function resolve(specifier, context, nextResolve) {
  const file = paths[specifier]?.[0]
  if (file === undefined) return nextResolve(specifier, context)
  return nextResolve(new URL(`../../${file}`, import.meta.url).href, context)
}
