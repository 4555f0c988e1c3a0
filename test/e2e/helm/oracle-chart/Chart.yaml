apiVersion: v2
name: oracle
version: 1.0.0
