import fs from 'node:fs'

process.chdir(fs.mkdtempSync(`${process.env.DATA}/files-`))
const list = (folder) => fs.readdirSync(folder, { recursive: true }).sort().join()
fs.mkdirSync('a/b', { recursive: true })
fs.writeFileSync('a/b/f', 'one')
fs.cpSync('a', 'deep/sync', { recursive: true })
await fs.promises.cp('a', 'async', { recursive: true })
fs.cpSync(new URL('../public', import.meta.url), 'public', { recursive: true })
fs.cpSync('public/page.txt', 'a/b/f')
fs.cpSync('a', 'async', { recursive: true, force: false })
console.log(list('.'), fs.readFileSync('a/b/f', 'utf8'), fs.readFileSync('async/b/f', 'utf8'))

const entries = await fs.promises.readdir('deep', { recursive: true, withFileTypes: true })
console.log(entries.map((entry) => `${entry.parentPath} ${entry.name} ${entry.isFile()}`).sort())
const names = []
for await (const { name } of await fs.promises.opendir('.', { bufferSize: 3 })) names.push(name)
for await (const { name } of fs.opendirSync('a', { recursive: true })) names.push(name)
console.log(names.sort(), fs.readdirSync(Buffer.from('a'), 'buffer'))

for (const call of [
  () => fs.cpSync('a', 'c'),
  () => fs.cpSync('a', 'a', { recursive: true }),
  () => fs.cpSync('a', 'a/b/c', { recursive: true }),
  () => fs.cpSync('a', 'public/page.txt', { recursive: true }),
  () => fs.cpSync('a/b/f', 'public'),
  () => fs.copyFileSync('a/b/f', 'public/page.txt', fs.constants.COPYFILE_EXCL),
  () => fs.renameSync('a', 'a/b/c'),
  () => fs.renameSync('a', 'public'),
  () => fs.renameSync('a', 'public/page.txt'),
  () => fs.renameSync('a/b/f', 'public'),
  () => fs.mkdirSync('a/b/f/g/h', { recursive: true }),
  () => fs.opendirSync('a/b/f'),
  () => fs.statSync('a/b/f/'),
  () => fs.statSync(''),
  () => fs.readlinkSync('a'),
  () => fs.rmSync('a'),
  () => fs.fstatSync('1'),
  () => fs.writeSync(fs.openSync('a/b/f'), 'x'),
  () => fs.readFileSync(fs.openSync('a/b/f', 'a')),
]) {
  try {
    console.log(call())
  } catch ({ code }) {
    console.log(code)
  }
}
await fs.promises.rm('deep', { recursive: true })
console.log(list('.'))
