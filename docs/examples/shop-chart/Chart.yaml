apiVersion: v2
name: shop
description: A web server with a database, and a hook that migrates it
version: 1.0.0
