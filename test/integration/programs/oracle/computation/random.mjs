import { randomBytes, randomInt, randomUUID } from 'node:crypto'

console.log(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/.test(randomUUID()))
console.log(new Set(Array.from({ length: 1000 }, () => randomUUID())).size)
console.log([...new Set(Array.from({ length: 200 }, () => randomInt(2, 5)))].sort())
console.log([...new Set(Array.from({ length: 200 }, () => Math.floor(Math.random() * 3)))].sort())
randomBytes(4, (error, bytes) => console.log(error, bytes.length))
