import 'reflect-metadata'
import { Controller, Dependencies, Get, Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { host, port, printResponse } from '../support/http.mjs'

class Orders {
  items = ['tea']
  onApplicationShutdown(signal) {
    console.log('stopped by', signal)
    process.exit(0)
  }
}
class OrdersController {
  constructor(orders) {
    this.orders = orders
  }
  list() {
    return this.orders.items
  }
}
function AppModule() {}
// The decorators are applied as in the output of tsc.
const { prototype } = OrdersController
Get()(prototype, 'list', Object.getOwnPropertyDescriptor(prototype, 'list'))
Reflect.decorate([Controller('orders'), Dependencies(Orders)], OrdersController)
Module({ controllers: [OrdersController], providers: [Orders] })(AppModule)

const app = await NestFactory.create(AppModule, { logger: ['error'] })
await app.enableShutdownHooks().listen(port, host)
await printResponse('/orders')
await printResponse('/missing')
process.kill(process.pid, 'SIGTERM')
