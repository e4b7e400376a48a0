apiVersion: v2
name: shop
description: A chart for tests, with a CRD, hooks of each kind, and a password in several forms.
version: 1.0.0
