import { serve } from '@hono/node-server'
import axios from 'axios'
import express from 'express'
import fastify from 'fastify'
import { Hono } from 'hono'
import Koa from 'koa'
import pino from 'pino'

express().listen(1)
await fastify().listen({ port: 2 })
new Koa().listen(3)
serve({ fetch: new Hono().fetch, port: 4 })
pino().info(typeof axios.get)
