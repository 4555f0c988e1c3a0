import { createRequire } from 'node:module'
import { dirname } from 'node:path'

const require = createRequire(import.meta.url)

/** The folder of the package, whether this code runs from source or from a bundle. */
export const PACKAGE_ROOT = dirname(require.resolve('kube-orrery/package.json'))

export const PACKAGE_VERSION: string = require('kube-orrery/package.json').version
