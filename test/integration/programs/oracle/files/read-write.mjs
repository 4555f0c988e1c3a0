import fs from 'node:fs'

const dir = fs.mkdtempSync(`${process.env.DATA}/files-`)
fs.writeFileSync(`${dir}/a`, 'grüße\n')
fs.appendFileSync(`${dir}/a`, Buffer.from('more'))
console.log(fs.readFileSync(`${dir}/a`, 'utf8'), fs.statSync(`${dir}/a`).size)
const bytes = Buffer.from(Array.from({ length: 256 }, (_, i) => i))
fs.writeFileSync(`${dir}/b`, bytes)
fs.appendFileSync(`${dir}/b`, '😀')
fs.copyFileSync(`${dir}/b`, new URL(`file://${dir}/c`))
console.log(fs.readFileSync(`${dir}/c`, 'hex'))
fs.truncateSync(`${dir}/a`, 3)
console.log(fs.readFileSync(`${dir}/a`))
