import fs from 'node:fs'

const dir = fs.mkdtempSync(`${process.env.DATA}/files-`)
const fd = fs.openSync(`${dir}/a`, 'w+')
console.log(fs.writeSync(fd, 'hello'), fs.writeSync(fd, Buffer.from('_world_'), 1, 5), fs.writeSync(fd, 'J', 0))
fs.renameSync(`${dir}/a`, `${dir}/b`)
fs.writeSync(fd, '!')
console.log(fs.readFileSync(`${dir}/b`, 'utf8'), fs.fstatSync(fd).size)
fs.unlinkSync(`${dir}/b`)
const buffer = Buffer.alloc(6, '.')
console.log(fs.readSync(fd, buffer, 1, 4, 3), buffer.toString(), fs.readSync(fd, buffer))
fs.fsyncSync(fd)
fs.closeSync(fd)
