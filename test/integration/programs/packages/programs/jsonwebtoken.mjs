import { generateKeyPairSync } from 'node:crypto'
import jwt from 'jsonwebtoken'

const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
console.log(jwt.verify(jwt.sign({ sub: 'ada' }, privateKey, { algorithm: 'RS256' }), publicKey).sub)
console.log(jwt.sign({ sub: 'ada', iat: 1 }, 'secret'))
const token = jwt.sign({}, 'secret', { expiresIn: 1 })
setTimeout(() => jwt.verify(token, 'secret', ({ name }) => console.log(name)), 1_100)
