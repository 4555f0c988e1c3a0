import fs from 'node:fs'

const dir = fs.mkdtempSync(`${process.env.DATA}/files-`)
console.log(fs.mkdirSync(`${dir}/a/b/c`, { recursive: true }).replace(dir, ''))
console.log(fs.mkdirSync(`${dir}/a/b`, { recursive: true }))
fs.writeFileSync(`${dir}/a/f`, 'x')
fs.renameSync(`${dir}/a`, `${dir}/z`)
console.log(fs.readdirSync(dir, { recursive: true }).sort())
for (const entry of fs.readdirSync(`${dir}/z`, { withFileTypes: true })) console.log(entry.name, entry.isDirectory())
fs.rmSync(`${dir}/z`, { recursive: true })
fs.rmSync(`${dir}/z`, { force: true })
console.log(fs.existsSync(`${dir}/z/f`), fs.statSync(`${dir}/z`, { throwIfNoEntry: false }), fs.readdirSync(dir))
