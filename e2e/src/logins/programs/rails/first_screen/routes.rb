require 'devise/orm/active_record'
Devise.stretches = 1

class User < ActiveRecord::Base
  devise :database_authenticatable, :rememberable
end

Blog.routes.draw do
  devise_for :users
  root 'home#show'
end
