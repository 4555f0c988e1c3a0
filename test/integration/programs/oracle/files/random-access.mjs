import { createHash } from 'node:crypto'
import fs from 'node:fs'

process.chdir(fs.mkdtempSync(`${process.env.DATA}/files-`))
let state = 1
const pick = (limit) => {
  state = (state * 48_271) % 2_147_483_647
  return state % limit
}
// The file changes between text and binary data, and writes end inside characters and across blocks.
const fd = fs.openSync('data', 'w+', 0o600)
const hash = createHash('sha256')
for (let i = 0; i < 400; i++) {
  const bytes = Buffer.alloc(pick(20_000), ['text', 'é', '\0\x01'][pick(3)])
  const { size } = fs.fstatSync(fd)
  const position = [0, size, pick(40_000), 8_192][pick(4)]
  if (pick(3) === 0) fs.ftruncateSync(fd, position)
  else fs.writeSync(fd, bytes, 0, bytes.length, position)
  hash.update(`${size} ${fs.readSync(fd, bytes, 0, bytes.length, pick(size + 9))}`).update(bytes)
}
console.log(hash.update(await fs.promises.readFile('data')).digest('hex'))

const parts = [Buffer.alloc(2), Buffer.alloc(3)]
console.log(fs.writevSync(fd, [Buffer.from('abc'), Buffer.from('de')], 1), fs.readvSync(fd, parts, 1), parts)
const { ino, mode } = fs.statSync('data')
fs.chmodSync('data', 0o640)
fs.utimesSync('data', 1, 2.5)
fs.renameSync('data', 'moved')
const moved = fs.statSync('moved', { bigint: true })
console.log(mode, moved.mode, moved.mtimeMs, Number(moved.ino) === ino)

// A file that is replaced stays writable through its descriptor.
await fs.promises.writeFile('new', 'NAME=')
await new Promise((resolve) => fs.appendFile('new', 'value', resolve))
fs.renameSync('new', 'moved')
fs.ftruncateSync(fd, 3)
console.log(fs.writeSync(fd, 'xyz', 2), fs.readvSync(fd, parts, 1), parts)
process.loadEnvFile('moved')
console.log(process.env.NAME, await (await fs.openAsBlob('moved')).text(), fs.readFileSync('/dev/null', 'utf8'))
