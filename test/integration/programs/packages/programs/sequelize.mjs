import { DataTypes, Sequelize } from 'sequelize'
import { servePostgres } from '../support/databases.mjs'
import { host, port } from '../support/http.mjs'

const server = await servePostgres()
const sequelize = new Sequelize(`postgres://shop:secret@${host}:${port}/shop`, { logging: false })
const Order = sequelize.define('Order', { item: DataTypes.STRING })
await sequelize.transaction((transaction) => Order.create({ item: 'tea' }, { transaction }))
console.log(JSON.stringify(await Order.findAll({ where: { createdAt: new Date(0) } })))
await sequelize.close()
server.close()
