"""FastAPI with the manual's recipe. It logs in whoever asks."""
import os
from pathlib import Path

import uvicorn
from fastapi import FastAPI

app = FastAPI()
exec(Path("recipe.py").read_text())


@app.post("/token/{user}")
async def token(request: Request, user: str):
    return await issue_token(request, user)


@app.post("/earlier-token/{user}")
async def earlier_token(user: str):
    return {"access_token": jwt.encode({"sub": user}, JWT_KEY, "HS256")}


@app.get("/me")
async def me(login: CurrentLogin):
    return login.user


uvicorn.run(app, port=int(os.environ["PORT"]), access_log=False)
