require_relative 'models'

Mall.routes.draw do
  devise_for :users, :admins, :operators, skip: :all
  %w[who list others password logout login earlier].each { |name| get "/#{name}/:scope" => "accounts##{name}" }
end
