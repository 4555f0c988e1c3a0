/** `node:zlib`, without Brotli. */
import { withStandIns } from './unsupported.ts'

const library = require('browserify-zlib')
const constants = Object.fromEntries(Object.entries(library).filter(([name]) => name.startsWith('Z_')))

export const zlib = withStandIns('zlib', { ...library, constants })
