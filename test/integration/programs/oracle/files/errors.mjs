import fs from 'node:fs'

const dir = fs.mkdtempSync(`${process.env.DATA}/files-`)
fs.mkdirSync(`${dir}/d`)
fs.writeFileSync(`${dir}/d/f`, '')
for (const call of [
  () => fs.readFileSync(`${dir}/none`),
  () => fs.readFileSync(`${dir}/d`),
  () => fs.writeFileSync(`${dir}/d`, ''),
  () => fs.writeFileSync(`${dir}/none/f`, ''),
  () => fs.writeFileSync(`${dir}/d/f/g`, ''),
  () => fs.writeFileSync(`${dir}/d/f`, '', { flag: 'wx' }),
  () => fs.mkdirSync(`${dir}/d`),
  () => fs.rmdirSync(`${dir}/d`),
  () => fs.unlinkSync(`${dir}/d`),
  () => fs.readdirSync(`${dir}/d/f`),
  () => fs.renameSync(`${dir}/none`, `${dir}/x`),
  () => fs.statSync(`${dir}/none`),
  () => fs.closeSync(999),
  () => fs.statSync(`${dir}/later/f`),
  () => fs.writeFileSync(`${dir}/later`, ''),
  () => fs.statSync(`${dir}/later/f`),
]) {
  try {
    call()
  } catch ({ code, errno, syscall, message }) {
    console.log(code, errno, syscall, message.replaceAll(dir, ''))
  }
}
