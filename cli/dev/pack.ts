/** `npm run release:pack`: writes the tarball to publish, whose documentation has no links to source code. */
import { packOrreryInto } from '../commands/init.ts'

console.log(packOrreryInto('.'))
