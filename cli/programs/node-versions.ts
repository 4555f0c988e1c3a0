/** Programs depend on Node's internals, so they are known to work only on the versions on which CI runs them. */
const TESTED_MAJOR_VERSIONS = [20, 22, 24, 26]

export const TESTED_VERSIONS = 'Node.js 20 (from 20.19), 22 (from 22.12), 24 and 26'

/** @param version Such as `24.11.0`. */
export const isTestedVersion = (version: string): boolean =>
  TESTED_MAJOR_VERSIONS.includes(Number.parseInt(version, 10))
