import bcrypt from 'bcryptjs'

const hash = await bcrypt.hash('secret', 8)
console.log(await bcrypt.compare('secret', hash), await bcrypt.compare('guess', hash))
