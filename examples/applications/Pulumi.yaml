name: applications
description: An application in a cluster that another stack has created.
runtime: nodejs
