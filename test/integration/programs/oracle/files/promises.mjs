import fs from 'node:fs'

const dir = fs.mkdtempSync(`${process.env.DATA}/files-`)
const { open, readFile, rename, access } = await import('node:fs/promises')
const file = await open(`${dir}/new`, 'w+')
console.log((await file.write('state')).bytesWritten)
await file.sync()
const { bytesRead, buffer } = await file.read(Buffer.alloc(3), 0, 3, 1)
console.log(bytesRead, buffer.toString(), (await file.stat()).isFile())
await file.close()
await rename(`${dir}/new`, `${dir}/state`)
console.log(await readFile(`${dir}/state`, { encoding: 'utf8' }), await access(`${dir}/new`).catch(({ code }) => code))
